import { type JobContext, type QueueOptions, queue } from '../../../lib/entities/index.js'
import type { Members } from '../members.js'

type Handler = (job: any, context: JobContext) => unknown

/** Registers the queue "jobs" on one member. */
export function queueOn(members: Members, index: number, handler: Handler, options?: QueueOptions) {
  const all = { store: members.storeOf(index), ring: { slots: 16 }, ...options }
  return members.world.node(index).run(() => queue(members.clusters[index], 'jobs', handler, all))
}

/** Registers the queue "jobs" on all members. */
export async function openQueue(members: Members, handler: Handler, options?: QueueOptions) {
  const all = members.clusters.map((_, index) => queueOn(members, index, handler, options))
  await Promise.all(all.map(({ ring }) => ring.settled()))
  return all
}

export function reportsOf({ clusters, world }: Members) {
  const running = clusters.filter((_, index) => world.node(index).up)
  return running.flatMap((one) => one.status().adapters).filter(({ name }) => name === 'jobs')
}

export const problemsOf = (members: Members) => reportsOf(members).flatMap((one) => one.problems!)
export const range = (length: number): number[] => Array.from({ length }, (_, at) => at)
