import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from 'gyre'
import { check, INTERVAL_MS, MAX_CONCURRENT, type Result, TIMEOUT_MS } from './job.js'
import { startSummary } from './summary.js'
import { loadTargets } from './targets.js'

const RELOAD_MS = 10_000

type Checked = Result & { readonly checkedAt: number }
/** Asks a target's owner for the latest result. The result is null if the target is not listed. */
export type Query = (target: string) => Promise<(Result & { readonly owner: string }) | null>

/** Runs a worker for each target that this member owns, and a leader that writes the summary. */
export async function startWorkers(cluster: Cluster, source: string): Promise<Query> {
  // The list must be loaded first, because a member takes over targets as soon as it opens the ring.
  let targets = await loadTargets(source)
  const ring = cluster.ring('targets', { slots: 256 })

  // The results move with their slot, so the next owner continues each target's schedule.
  const results = new Map<number, Map<string, Checked>>()
  ring.carry({
    release({ slot }) {
      const state = Buffer.from(JSON.stringify([...(results.get(slot) ?? [])]))
      results.delete(slot)
      return state
    },
    acquire({ slot }, state) {
      results.set(slot, new Map(state && JSON.parse(Buffer.from(state).toString())))
    },
  })

  const workers = ring.eachKey(async ({ key, slot, signal }) => {
    const own = results.get(slot)!
    for (;;) {
      // A target without a result starts at a random time, which spreads the load.
      const checkedAt = own.get(key)?.checkedAt ?? Date.now() - Math.random() * INTERVAL_MS
      const waitMs = Math.min(checkedAt + INTERVAL_MS - Date.now(), INTERVAL_MS)
      await sleep(Math.max(0, waitMs), undefined, { signal })
      own.set(key, await checkOnce(key, signal, own.get(key)))
    }
  })
  workers.set(targets)

  async function reload(): Promise<void> {
    const { size } = targets
    workers.set((targets = await loadTargets(source)))
    if (targets.size !== size) console.log(`the list has ${targets.size} targets, not ${size}`)
    for (const own of results.values()) {
      for (const target of own.keys()) if (!targets.has(target)) own.delete(target)
    }
    setTimeout(reload, RELOAD_MS)
  }
  setTimeout(reload, RELOAD_MS)

  const ownResults = () => ring.owned.flatMap((slot) => [...(results.get(slot)?.values() ?? [])])
  startSummary(cluster, ownResults, () => targets.size)

  const latest = ring.route<null, Awaited<ReturnType<Query>>>('latest')
  latest.handle(({ key, own }) => {
    const result = results.get(own.slot)?.get(String(key)) ?? { state: 'pending' }
    return targets.has(String(key)) ? { ...result, owner: cluster.id } : null
  })
  return (target) => latest.forward(target, null, { idempotent: true })
}

const running = new Set<AbortController>()

/** Runs one check with a timeout. Rejects only if the worker has to stop. */
async function checkOnce(target: string, stop: AbortSignal, last?: Checked): Promise<Checked> {
  while (running.size >= MAX_CONCURRENT) {
    await sleep(Math.random() * 2_000, undefined, { signal: stop })
  }
  const [checkedAt, attempt] = [Date.now(), new AbortController()]
  running.add(attempt)
  const abort = () => attempt.abort(new Error('the check was aborted or has timed out'))
  const timer = setTimeout(abort, TIMEOUT_MS)
  stop.addEventListener('abort', abort)
  try {
    return { ...(await check(target, attempt.signal, last)), checkedAt }
  } catch (error) {
    stop.throwIfAborted()
    const detail = String((error as Error)?.cause ?? error)
    if (last?.state !== 'error') console.error(`the check of ${target} has failed: ${detail}`)
    return { ...last, state: 'error', detail, checkedAt }
  } finally {
    running.delete(attempt)
    clearTimeout(timer)
    stop.removeEventListener('abort', abort)
  }
}
