import type { Cluster } from 'gyre'
import type { EntityStore } from 'gyre/entities'
import { definitionsOf } from './blocks.js'
import { SavedPage } from './saved-page.js'

// Loads the code of docs/guides/queues.md, and submits jobs as retrying clients do.

export const SUBMISSIONS = 200
const TENANTS = 20

/** The ways to submit a job. `plain` is the control, which has no idempotency key. */
export const METHODS = ['plain', 'callId'] as const
export type Method = (typeof METHODS)[number]

export interface Guide {
  readonly page: SavedPage
  /** Registers the queue `deliveries` with the guide's code, but adds no job. */
  register(cluster: Cluster, store: EntityStore, receiver: string): any
}

export async function loadGuide(folder: string): Promise<Guide> {
  const page = new SavedPage(folder, 'docs/guides/queues.md')
  const [imports, statements] = definitionsOf(page.fragment("'deliveries'")).split('\n\n')
  const body = `${statements}\nreturn deliveries`
  page.save('run.js', `${imports}\nexport function register(cluster, store, receiver) {${body}}`)
  return { page, register: (await page.load('run.js')).register }
}

/** The body of each job is its name. */
export function submit(
  deliveries: any,
  method: Method,
  tenant: string,
  name: string,
): Promise<unknown> {
  return deliveries.get(tenant, { callId: method === 'plain' ? undefined : name }).add(name)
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
  deliveries: any,
  method: Method,
  before: (position: number) => unknown,
): Promise<number> {
  let repetitions = 0
  const insist = (id: string): Promise<unknown> => {
    return submit(deliveries, method, id.split('/')[0], id).catch((error) => {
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
