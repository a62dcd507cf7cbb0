import { pathToFileURL } from 'node:url'
import t, { type Test } from 'tap'
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import * as currentHttp from '../../lib/adapters/http/index.js'
import * as current from '../../lib/index.js'
import { until } from '../support/until.js'
import { PREVIOUS_RELEASE, built } from './releases.js'

// Tests the first claims and the shares of a ring that has members of both releases.

const previous: typeof current = await import(
  pathToFileURL(`${built(PREVIOUS_RELEASE)}/dist/lib/index.js`).href
)
const SLOTS = 16
const options = { timeout: 60_000 }
t.setTimeout(180_000)

/** A service with the hooks that the manual shows. It counts how often a slot has started without any state. */
function service(t: Test) {
  const [saved, faults, rings] = [new Map<number, string>(), [] as string[], new Map()]
  const seen = { created: 0, faults }
  let seeds: string[] = []
  async function join(release: typeof current, id: string): Promise<current.Cluster> {
    const cluster = await release.joinCluster({ id, keys: SHARED_KEYS, seeds })
    t.teardown(() => cluster.close())
    seeds = [...seeds, cluster.self.endpoint]
    return cluster.on('fault', ({ message }) => void faults.push(message))
  }
  function open(cluster: current.Cluster, generation: number): void {
    const [ring, states] = [cluster.ring('carts', { slots: SLOTS, generation }), new Map()]
    ring.carry({
      release: ({ slot }) => Buffer.from(states.get(slot)),
      acquire({ slot }, state) {
        states.set(slot, state ? `${state}` : (saved.get(slot) ?? `state ${seen.created++}`))
      },
    })
    ring.finalize(({ slot }, { reason }) => {
      if (reason === 'shutdown') saved.set(slot, states.get(slot))
      states.delete(slot)
    })
    rings.set(ring, states)
  }
  function settled(generation: number): Promise<unknown> {
    const running = [...rings].filter(([ring]) => !ring.closed)
    const isSettled = ([{ status, owned }, states]): boolean =>
      status.generation === generation &&
      status.settled &&
      status.shares.length === running.length &&
      owned.every((slot) => states.has(slot))
    return until(() => running.every(isSettled), 30_000)
  }
  return { join, open, settled, seen }
}

for (const [founder, other, title] of [
  [current, previous, 'this release'],
  [previous, current, 'the previous release'],
] as const) {
  t.test(`a ring that ${title} founds reports no false loss`, options, async (t) => {
    const { join, open, settled, seen } = service(t)
    const clusters = [await join(founder, 'a'), await join(other, 'b')]
    for (const cluster of clusters) open(cluster, 0)
    await settled(0)
    t.same(seen, { created: SLOTS, faults: [] })
  })

  t.test(`a generation that ${title} founds loses no state`, options, async (t) => {
    const { join, open, settled, seen } = service(t)
    const old = await join(previous, 'old')
    open(old, 0)
    await settled(0)
    open(await join(founder, 'a'), 1)
    open(await join(other, 'b'), 1)
    await settled(0)
    await old.leave()
    await settled(1)
    t.same(seen, { created: SLOTS, faults: [] })
  })
}

t.test(
  'members of both releases serve their share, and a sender then loses its slots',
  options,
  async (t) => {
    const { join } = service(t)
    const previousHttp = await loadBuild(built(PREVIOUS_RELEASE), ['./http'])
    const clusters = [
      await join(previous, 'old'),
      await join(current, 'new'),
      await join(current, 'sender'),
    ]
    const rings = clusters.map((cluster) => cluster.ring('pages', { slots: SLOTS }))
    for (const [index, { fetchOnRing }] of [previousHttp, currentHttp].entries())
      fetchOnRing(rings[index], { keyOf: ({ url }) => url }, () => new Response())
    const owners = () => `${[...new Set(rings[1].slotOwners)].sort()}`
    await t.resolves(until(() => owners() === 'new,old,sender', 30_000))
    t.same(
      clusters.flatMap((cluster) => cluster.status().idle ?? []),
      [],
    )
    await clusters[0].leave()
    await t.resolves(until(() => owners() === 'new', 30_000))
  },
)
