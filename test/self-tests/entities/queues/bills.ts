import {
  type Entities,
  Entity,
  type JobContext,
  type Queue,
  type QueueOptions,
  type RegisteredEntities,
  entities,
  queue,
} from '../../../../lib/entities/index.js'
import type { Cluster } from '../../../../lib/index.js'
import { forbid } from '../../../../sim/histories/forbid.js'

/** A retry comes only after an id would have forgotten an error that is not kept. */
const RETRY_MS = 70_000

export interface BillTypes {
  readonly accounts: Entities<Account>
  readonly bills: RegisteredEntities<Queue<null>>
}

class Account extends Entity<ReadonlySet<string>> {
  state = 0

  /** A wallet is empty until the mail for its bill has failed. */
  pay(bill: string): void {
    if (this.key.startsWith('wallet') && !this.env.has(bill))
      throw Object.assign(new Error('the wallet is empty'), { code: 'NO_FUNDS' })
    this.state++
  }

  payments(): number {
    return this.state
  }
}

/** Jobs that catch the error of a wallet, pay by card instead, and then fail once. Each must pay once. */
export class Bills {
  readonly keys: string[] = []
  /** The bills whose mail has failed. */
  private readonly failed = new Set<string>()

  open(cluster: Cluster, options: Pick<QueueOptions, 'store' | 'ring'>): BillTypes {
    const accounts = entities(cluster, 'accounts', Account, { ...options, env: this.failed })
    const handler = (_: null, context: JobContext): Promise<void> => this.settle(accounts, context)
    const retry: QueueOptions['retry'] = ({ code }) => (code === 'NO_MAIL' ? RETRY_MS : 0)
    return { accounts, bills: queue(cluster, 'bills', handler, { ...options, retry }) }
  }

  /** @throws Error unless each bill has been paid once */
  async audit({ accounts }: BillTypes): Promise<void> {
    for (const key of this.keys) {
      const [wallet, card] = await Promise.all(
        ['wallet', 'card'].map((name) => accounts.get(`${name} of ${key}`).payments()),
      )
      forbid(wallet + card !== 1, `${key} was paid ${wallet} times by wallet, and ${card} by card`)
    }
  }

  private async settle(accounts: Entities<Account>, { key, id }: JobContext): Promise<void> {
    const pay = (name: string): Promise<void> =>
      accounts.get(`${name} of ${key}`, { callId: id }).pay(key)
    await pay('wallet').catch((error) =>
      error.code === 'NO_FUNDS' ? pay('card') : Promise.reject(error),
    )
    if (this.failed.has(key)) return
    this.failed.add(key)
    throw Object.assign(new Error('the mail server is down'), { code: 'NO_MAIL' })
  }
}
