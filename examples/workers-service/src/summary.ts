import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from 'gyre'
import { INTERVAL_MS, type Result, writeSummary } from './job.js'

type Counts = Record<string, number>

/** Elects a leader, which adds up the states of all members' results in each interval. */
export function startSummary(cluster: Cluster, results: () => Result[], size: () => number): void {
  const topic = cluster.topic<null, Counts>('counts')
  topic.handle(() => {
    const counts: Counts = {}
    for (const { state } of results()) counts[state] = (counts[state] ?? 0) + 1
    return counts
  })
  // The owner of a ring's only slot is the leader.
  cluster.ring('leader', { slots: 1 }).each(async ({ signal }) => {
    for (;;) {
      await sleep(INTERVAL_MS, undefined, { signal })
      const total: Counts = { targets: size() }
      for await (const { body = {} } of topic.query(null, { signal })) {
        for (const state in body) total[state] = (total[state] ?? 0) + body[state]
      }
      if (!signal.aborted) await writeSummary(total)
    }
  })
}
