import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import { PROFILES } from '../../lib/membership/core/index.js'
import { NetworkNamespace, type NamespaceAgent } from './namespace.js'
import { until } from './until.js'

/**
 * Runs half of the members on each of two hosts, and disconnects the hosts from each other for
 * `cutMs`. Checks that the cluster heals afterwards.
 */
export async function checkPartitionHeals(t: Test, nodes: number, cutMs: number): Promise<void> {
  const spaces = [new NetworkNamespace(t), new NetworkNamespace(t)]
  spaces[0].connect(spaces[1])
  const agents: NamespaceAgent[] = []
  for (let i = 0; i < nodes; i++) {
    const address = `10.77.${i % 2}.${i + 1}`
    const space = spaces[i % 2]
    space.run('ip', 'addr', 'add', `${address}/16`, 'dev', 'wire')
    const seed = i === 0 ? [] : ['--seed', agents[0].endpoint]
    agents.push(
      space.agent(`m${i}`, '--bind', `${address}:7946`, '--unencrypted', 'allow', ...seed),
    )
    if (i === 0) await until(() => agents[0].endpoint !== '', 30_000)
  }
  const seen = (count: number) => (): boolean => agents.every(({ live }) => live === count)
  await until(seen(nodes - 1), 60_000)
  for (const space of spaces) space.rules('iifname wire drop')
  const cut = performance.now()
  await until(seen(nodes / 2 - 1), 60_000)
  await sleep(Math.max(0, cutMs - (performance.now() - cut)))
  t.ok(seen(nodes / 2 - 1)(), 'each half sees only its own members')
  for (const space of spaces) space.rules('')
  const healed = performance.now()
  await until(seen(nodes - 1), PROFILES.lan.reconnectMs + 60_000)
  const tookMs = Math.round(performance.now() - healed)
  t.comment(`${nodes} members: one view ${tookMs} ms after the heal`)
}
