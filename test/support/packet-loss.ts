import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import { NetworkNamespace } from './namespace.js'
import { until } from './until.js'

/**
 * Runs the members on one host, and drops 20 % of their packets for `forMs`. Checks that no member
 * is declared faulty.
 */
export async function checkPacketLoss(t: Test, nodes: number, forMs: number): Promise<void> {
  const space = new NetworkNamespace(t)
  const first = space.agent('m0')
  await until(() => first.endpoint !== '', 30_000)
  for (let i = 1; i < nodes; i++) space.agent(`m${i}`, '--seed', first.endpoint)
  const allSeeAll = (): boolean => space.agents.every(({ live }) => live === nodes - 1)
  await until(allSeeAll, 60_000)
  space.rules('numgen random mod 100 < 20 drop')
  await sleep(forMs)
  const said = space.agents.flatMap((agent) => agent.said)
  const count = (state: string): number => said.filter((one) => one.state === state).length
  t.comment(`${nodes} members: ${count('suspect')} times suspect, ${count('faulty')} times faulty`)
  t.equal(count('faulty'), 0)
  t.equal(count('left'), 0)
  t.ok(allSeeAll())
}
