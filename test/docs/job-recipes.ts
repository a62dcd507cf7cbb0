import type { Cluster } from 'gyre'
import { type EntityStore, entities } from 'gyre/entities'
import { SavedPage } from './saved-page.js'

// Loads the code of docs/guides/job-recipes.md, and submits jobs as retrying clients do.

export const SUBMISSIONS = 200
const TENANTS = 20

/** The ways to submit a job. `plain` is the control, which has no idempotency key. */
export const METHODS = ['plain', 'callId'] as const
export type Method = (typeof METHODS)[number]
export type Types = Record<string, any>

export interface Recipes {
  readonly page: SavedPage
  /** Registers `deliveries` and `failures` with the guide's code, and makes the guide's calls. */
  runDeliveries(cluster: Cluster, store: EntityStore, receiver: string): Promise<Types>
  registerQueues(cluster: Cluster, store: EntityStore, receiver: string): Types
}

export async function loadRecipes(folder: string): Promise<Recipes> {
  const page = new SavedPage(folder, 'docs/guides/job-recipes.md')
  const [imports, ...statements] = page.fragment("'deliveries'").split('\n\n')
  const body = `${statements.join('\n')}\nreturn { deliveries, failures }`
  page.save('run.js', `${imports}\nexport async function run(cluster, store, receiver) {${body}}`)
  const names = ['run', 'delivery', 'queue']
  const modules = await Promise.all(names.map((name) => page.load(`${name}.js`)))
  const { run, Failures, Queue } = Object.assign({}, ...modules)
  function registerQueues(cluster: Cluster, store: EntityStore, receiver: string): Types {
    const register = (name: string, type: never, env?: object) => {
      return entities(cluster, name, type, { store, env } as never)
    }
    const failures = register('failures', Failures as never)
    const queues = register('queues', Queue as never, { receiver, failures })
    return { failures, queues }
  }
  return { page, runDeliveries: run, registerQueues }
}

export function submit(types: Types, method: Method, tenant: string, id: string): Promise<unknown> {
  const job = { id, body: '{}' }
  return types.queues.get(tenant, { callId: method === 'plain' ? undefined : id }).add(job)
}

/** The ids of the jobs of each tenant, in the order of their submission. */
export function jobsOf(method: Method): string[][] {
  return Array.from({ length: TENANTS }, (_, tenant) => {
    return Array.from({ length: SUBMISSIONS / TENANTS }, (_, n) => `${method}-${tenant}/${n}`)
  })
}

/**
 * Runs one client for each tenant, which repeats a submission after `DEADLINE`. `before` is awaited
 * before each submission. Returns the number of repetitions.
 */
export async function submitAll(
  types: Types,
  method: Method,
  before: (position: number) => unknown,
): Promise<number> {
  let repetitions = 0
  const insist = (id: string): Promise<unknown> => {
    return submit(types, method, id.split('/')[0], id).catch((error) => {
      if (error.code !== 'DEADLINE') throw error
      repetitions++
      return insist(id)
    })
  }
  const client = async (ids: string[]): Promise<void> => {
    for (const [position, id] of ids.entries()) {
      await before(position)
      await insist(id)
    }
  }
  await Promise.all(jobsOf(method).map(client))
  return repetitions
}

/** Groups the ids that a receiver has seen like `jobsOf`, in the order of their arrival. */
export function arrivalsOf(method: Method, received: readonly string[]): string[][] {
  return jobsOf(method).map((_, tenant) => {
    return received.filter((id) => id.startsWith(`${method}-${tenant}/`))
  })
}
