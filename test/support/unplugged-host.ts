import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import { PROFILES } from '../../lib/membership/core/index.js'
import { NetworkNamespace, type NamespaceAgent } from './namespace.js'
import { until } from './until.js'

/**
 * Connects several hosts to one bridge and unplugs the first host twice. The first outage lasts 2 s
 * and must not cause any member to be declared faulty. The second outage lasts `cutMs`, during
 * which the connected hosts must declare the unplugged host faulty, and no other. The unplugged
 * host must rejoin afterwards.
 */
export async function checkUnpluggedHost(t: Test, nodes: number, cutMs: number): Promise<void> {
  const hub = new NetworkNamespace(t)
  hub.run('ip', 'link', 'add', 'hub', 'type', 'bridge')
  hub.run('ip', 'link', 'set', 'hub', 'up')
  const agents: NamespaceAgent[] = []
  for (let i = 0; i < nodes; i++) {
    const host = new NetworkNamespace(t)
    const address = `10.78.0.${i + 1}`
    hub.plug(`port${i}`, host)
    host.run('ip', 'addr', 'add', `${address}/16`, 'dev', 'wire')
    const seed = i === 0 ? [] : ['--seed', agents[0].endpoint]
    agents.push(host.agent(`m${i}`, '--bind', `${address}:7946`, '--unencrypted', 'allow', ...seed))
    if (i === 0) await until(() => agents[0].endpoint !== '', 30_000)
  }
  const [alone, ...others] = agents
  const set = 'ip link set port0'
  const verdicts = (of: readonly NamespaceAgent[], about: (id: string) => boolean): string[] => {
    return of.flatMap(({ id, said }) => {
      const faulty = said.filter(({ state, member = '' }) => state === 'faulty' && about(member))
      return faulty.map(({ member }) => `${id} of ${member}`)
    })
  }
  await until(() => agents.every(({ live }) => live === nodes - 1), 60_000)

  // Use a single high-priority command, so that a busy machine does not lengthen the outage.
  hub.run('nice', '-n', '-20', 'sh', '-c', `${set} down; sleep 2; ${set} up`)
  await sleep(8_000)
  t.same(
    verdicts(agents, () => true),
    [],
    'an outage of 2 s causes no verdict',
  )

  const pulled = performance.now()
  hub.run('sh', '-c', `${set} down`)
  await until(() => others.every(({ live }) => live === nodes - 2))
  const knownMs = Math.round(performance.now() - pulled)
  await sleep(Math.max(0, cutMs - knownMs))
  hub.run('sh', '-c', `${set} up`)
  const plugged = performance.now()
  await until(
    () => agents.every(({ live }) => live === nodes - 1),
    PROFILES.lan.reconnectMs + 60_000,
  )
  t.comment(
    `${nodes} hosts: known after ${knownMs} ms, one view ${Math.round(performance.now() - plugged)} ms after the heal`,
  )
  await sleep(2_000)
  t.same(
    verdicts(others, (id) => id !== alone.id),
    [],
    'members that stayed connected are not declared faulty',
  )
}
