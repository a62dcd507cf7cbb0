import {
  Entity,
  type Entities,
  type Queue,
  memoryStore,
  queue,
} from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'

// `npm run typecheck` checks this file. The functions are never called.

interface Mail {
  subject: string
}

export async function addMails(cluster: Cluster): Promise<string> {
  const mails = queue(
    cluster,
    'mails',
    (mail: Mail, { id, signal }) => [mail.subject, id, signal.aborted],
    {
      store: memoryStore(),
      retry: (error, { failures }) =>
        error.status !== 400 && failures < 5 && error.retryAfter * 1_000,
    },
  )
  // @ts-expect-error The job has the type of the handler's parameter.
  await mails.get('ann').add({ subject: 1 })
  // @ts-expect-error A job is required.
  await mails.get('ann').add()
  const [{ job }] = await mails.get('ann').failures()
  return mails.get('ann').add({ subject: job.subject })
}

export function addAsCaller(cluster: Cluster): Entities<Queue<Mail>> {
  // @ts-expect-error The option retry is synchronous.
  queue(cluster, 'other', () => {}, { retry: async () => false })
  return queue<Mail>(cluster, 'mails', undefined, { host: false })
}

export class Signup extends Entity<{ mails: Entities<Queue<Mail>> }> {
  state = {}
  welcome(): void {
    this.send(this.env.mails, this.key).add({ subject: 'Welcome' })
    // @ts-expect-error A message has the same type.
    this.send(this.env.mails, this.key).add('Welcome')
  }
}
