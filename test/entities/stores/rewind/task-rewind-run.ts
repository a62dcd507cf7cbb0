import type { RegisteredEntities } from '../../../../lib/entities/index.js'
import { oneOf } from '../../../self-tests/entities/workload.js'
import { forbid } from '../../../../sim/histories/forbid.js'
import { simulate } from '../../../../sim/index.js'
import { Members } from '../../members.js'
import { Books } from './bank.js'
import { Import, type Job, targetOf } from './imports.js'
import { RewindingDatabase } from './rewinding-database.js'

const [HOSTS, JOBS, PAGES] = [3, 8, 16]
/** A task whose runner has crashed waits for its next attempt, and an undetected loss for a sweep. */
const FINISH_MS = 200_000

export interface TaskRewindPlan {
  /** How far the database goes back. It loses nothing if this is 0. */
  readonly ageMs: number
  readonly outageMs: number
  readonly isShared: boolean
  /** What happens to a host, shortly before or after the database goes back. */
  readonly event?: 'join' | 'leave' | 'kill' | undefined
}

/**
 * Lets a database go back in time under tasks that save their progress and send messages. Resolves with
 * the number of tasks that have started again.
 * @throws Error if a guarantee is violated
 */
export async function runTaskRewind(plan: TaskRewindPlan, seed: number): Promise<number> {
  let restarts = 0
  await simulate({ nodes: HOSTS + 1, seed, limitMs: 10 * plan.ageMs + 600_000 }, async (world) => {
    const members = new Members(world, await world.joinAll())
    const database = new RewindingDatabase(world)
    const books = (): Books => new Books(database.dataOf('imports'))
    const open = (index: number): RegisteredEntities<Import> => {
      const env: { imports?: RegisteredEntities<Import> } = {}
      const store = database.connect(plan.isShared)
      return (env.imports = members.openOn(index, 'imports', Import, { store, env }))
    }
    const disturb = async (): Promise<void> => {
      if (plan.event === 'join') open(HOSTS)
      if (plan.event === 'leave') await members.clusters[HOSTS - 1].leave()
      if (plan.event === 'leave' || plan.event === 'kill') world.kill(HOSTS - 1)
    }
    database.maxLatencyMs = oneOf([1, 3, 10])
    const [front] = Array.from({ length: HOSTS }, (_, index) => open(index))
    await world.sleep(8_000)

    const spanMs = Math.max(plan.ageMs, 100)
    const keys = Array.from({ length: JOBS }, (_, at) => `${at % 2 ? 'any' : 'owner'}${at}`)
    const start = (key: string): Promise<void> => {
      const runOn = key.startsWith('any') ? 'any' : 'owner'
      return front.get(key).start(runOn, jobOf(runOn, spanMs))
    }
    await Promise.all(keys.map(start))
    await world.sleep(spanMs / 2)
    const cutAt = world.now
    const eventMs = Math.max(0, plan.ageMs + oneOf([-300, -30, 0, 30]))
    const event = world.sleep(eventMs).then(disturb)
    await world.sleep(plan.ageMs)
    const before = books()
    if (plan.ageMs > 0) database.rewind(cutAt, plan.outageMs)
    const restored = books()
    await event

    const endsAt = world.now + FINISH_MS + 8 * spanMs
    while (books().busy.length > 0) {
      forbid(world.now >= endsAt, 'the tasks have not finished')
      await world.sleep(Math.max(500, spanMs / 10))
    }
    for (const key of keys) {
      const [violation] = violationsOf(key, before, restored, books())
      forbid(violation !== undefined, `${key} ${violation}`)
      const hasRestarted = stateOf(books(), key).attempt > 1
      // A task that belongs to its owner, or to a host that leaves, also starts again without a loss.
      const mayMove = plan.event !== undefined && (plan.event !== 'join' || key.startsWith('owner'))
      forbid(hasRestarted && plan.ageMs === 0 && !mayMove, `${key} restarted without a loss`)
      restarts += Number(hasRestarted && !mayMove)
    }
  })
  return restarts
}

/** Some jobs make their last call in the period that is lost, so that only their outcome can notice. */
function jobOf(runOn: string, spanMs: number): Job {
  const pageMs = Math.ceil((oneOf([1, 2, 4]) * spanMs) / PAGES)
  // Only the calls of a task that can run anywhere keep their order when they are retried.
  const isPipelined = runOn === 'any' && oneOf([true, false])
  return { pages: PAGES, pageMs, isPipelined, restMs: oneOf([0, spanMs]) }
}

function stateOf(books: Books, key: string): Required<Import['state']> {
  return JSON.parse(books.records.get(key)?.state || '{"saved":[],"received":[]}')
}

function violationsOf(key: string, before: Books, restored: Books, end: Books): string[] {
  const { status, saved } = stateOf(end, key)
  const pages = Array.from({ length: PAGES }, (_, page) => page)
  const has = (books: Books, page: number): boolean => {
    return stateOf(books, targetOf(key)).received.includes(page)
  }
  const dropped = end.records.get(targetOf(key))?.dropped?.list.map((one) => +one[4].args[0])
  const isInGap = (page: number): boolean => {
    const isInFlight = before.unchangedMessages(restored, key).includes(page)
    return isInFlight && has(before, page) && !has(restored, page)
  }
  if (status !== 'completed') return [`has ended as ${status}`]
  if (`${saved}` !== `${pages}`) return [`has completed, but has saved the pages ${saved}`]
  return pages
    .filter((page) => !has(end, page) && !dropped?.includes(page) && !isInGap(page))
    .map((page) => `has completed, but the message of page ${page} has vanished`)
}
