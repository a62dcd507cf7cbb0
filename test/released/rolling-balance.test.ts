import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// Updates a ring with `balance`, waits until slots are pinned, and then rolls back.

const MEMBERS = 3
const KEYS = Array.from({ length: 64 }, (_, index) => `key-${index}`)

async function join(folder: string, seeds: string[], faults: string[]) {
  const gyre = await loadBuild(folder)
  class Counter extends gyre.Entity {
    state = 0
    add(): number {
      return ++this.state
    }
  }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })
  cluster.on('fault', ({ code, message }: any) => faults.push(`${code}: ${message}`))
  const ring = { slots: 32, balance: true }
  return {
    cluster,
    counters: gyre.entities(cluster, 'counters', Counter, { store: gyre.memoryStore(), ring }),
  }
}

// The trials mostly wait for handoffs, so they run at the same time.
t.jobs = 2

const commit = PREVIOUS_RELEASE
t.test(`balancing survives an update from ${nameOf(commit)} and a rollback`, async (t) => {
  t.setTimeout(240_000)
  const [old, now] = [built(commit), process.cwd()]
  const members: Awaited<ReturnType<typeof join>>[] = []
  const faults: string[] = []
  const add = async (folder: string): Promise<void> => {
    const seeds = members.map(({ cluster }) => cluster.self.endpoint)
    const member = await join(folder, seeds, faults)
    t.teardown(() => member.cluster.close())
    await until(() => member.cluster.readiness().ready && member.counters.ring.owned.length > 0)
    members.push(member)
  }
  const replace = async (folder: string): Promise<void> => {
    await members.shift()!.cluster.leave()
    await add(folder)
    await Promise.all(members.map(({ counters }) => counters.ring.settled()))
    t.equal(new Set(members.map(({ counters }) => counters.ring.viewHash)).size, 1)
  }

  while (members.length < MEMBERS) await add(old)
  const counts = KEYS.map(() => 0)
  const calls = { areWanted: true }
  const calling = (async (): Promise<void> => {
    for (let turn = 0; calls.areWanted; turn++, await sleep(20)) {
      const at = turn % KEYS.length
      const count = await members.at(-1)!.counters.get(KEYS[at]).add().catch(String)
      if (count !== ++counts[at]) faults.push(`${KEYS[at]}: expected ${counts[at]}, got ${count}`)
    }
  })()
  for (let left = MEMBERS; left > 0; left--) await replace(now)
  const rings = members.map(({ counters }) => counters.ring)
  const before = rings[2].owned.length
  // The newest member is overloaded, so that the member that stays longest has given slots away.
  for (let tick = 0; tick < 600 && rings[2].owned.length === before; tick++, await sleep(100)) {
    for (const ring of rings)
      for (const key of KEYS) ring.reportCost(key, ring === rings[2] ? 9 : 1)
  }
  t.ok(rings[2].owned.length < before, 'slots are pinned')
  for (let left = MEMBERS; left > 0; left--) await replace(old)
  calls.areWanted = false
  await calling
  t.same(faults, [])
  t.ok(Math.min(...counts) > 0)
})
