import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from 'gyre'
import { check, INTERVAL_MS, type Result, TIMEOUT_MS, writeSummary } from './job.js'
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
      own.set(key, await checkOnce(key, signal))
    }
  })
  workers.set(targets)

  async function reload(): Promise<void> {
    const loaded = await loadTargets(source)
    workers.set(loaded)
    targets = loaded
    for (const own of results.values()) {
      for (const target of own.keys()) if (!targets.has(target)) own.delete(target)
    }
  }
  const reloadLater = () =>
    setTimeout(() => reload().catch(console.error).then(reloadLater), RELOAD_MS)
  reloadLater()

  const counts = cluster.topic<null, Record<string, number>>('counts')
  counts.handle(() => {
    const total: Record<string, number> = {}
    for (const { state } of ring.owned.flatMap((slot) => [
      ...(results.get(slot)?.values() ?? []),
    ])) {
      total[state] = (total[state] ?? 0) + 1
    }
    return total
  })
  cluster.ring('leader', { slots: 1 }).each(async ({ signal }) => {
    for (;;) {
      await sleep(INTERVAL_MS, undefined, { signal })
      const total: Record<string, number> = { targets: targets.size }
      for await (const { body = {} } of counts.query(null, { signal })) {
        for (const [state, count] of Object.entries(body))
          total[state] = (total[state] ?? 0) + count
      }
      if (!signal.aborted) await writeSummary(total)
    }
  })

  const latest = ring.route<null, Awaited<ReturnType<Query>>>('latest')
  latest.handle(({ key, own }) => {
    const result = results.get(own.slot)?.get(String(key)) ?? { state: 'pending' }
    return targets.has(String(key)) ? { ...result, owner: cluster.id } : null
  })
  return (target) => latest.forward(target, null, { idempotent: true })
}

/** Runs one check with a timeout. Rejects only if the worker has to stop. */
async function checkOnce(target: string, stop: AbortSignal): Promise<Checked> {
  const checkedAt = Date.now()
  const attempt = new AbortController()
  const abort = () =>
    attempt.abort(new Error(`the check was aborted after ${Date.now() - checkedAt} ms`))
  const timer = setTimeout(abort, TIMEOUT_MS)
  stop.addEventListener('abort', abort)
  try {
    return { ...(await check(target, attempt.signal)), checkedAt }
  } catch (error) {
    stop.throwIfAborted()
    return { state: 'error', detail: String((error as Error)?.cause ?? error), checkedAt }
  } finally {
    clearTimeout(timer)
    stop.removeEventListener('abort', abort)
  }
}
