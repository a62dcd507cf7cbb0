import { join } from 'node:path'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const KEYS = Array.from({ length: 30 }, (_, index) => `k${index}`)

async function start(folder: string, seeds: string[], options: object) {
  const gyre = await loadBuild(folder)
  class Counter extends gyre.Entity {
    state = 0
    add(): number {
      return ++this.state
    }
  }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })
  const type = gyre.entities(cluster, 'counters', Counter, {
    store: gyre.memoryStore(),
    ring: { slots: 16 },
    ...options,
  })
  const seen = { faults: [] as string[], hasOwned: false }
  cluster.on('fault', ({ code }: { code: string }) => seen.faults.push(code))
  type.ring.on('acquire', () => (seen.hasOwned = true))
  const add = async () => [...new Set(await Promise.all(KEYS.map((key) => type.get(key).add())))]
  return { gyre, cluster, ring: type.ring, seen, add }
}

function database(description: string): object {
  const store = new SharedStore()
  return { store: { description, open: (context: object) => store.open(context) } }
}

t.jobs = 4
const changes = {
  'memory to a database': [{}, database('the PostgreSQL table a')],
  'a database to memory': [database('the PostgreSQL table a'), {}],
  'SQLite to Redis': [database('the SQLite table a'), database('Redis with the prefix "a"')],
  '16 to 64 slots': [{}, { ring: { slots: 64, generation: 1 } }],
}
for (const [change, [before, after]] of Object.entries(changes)) {
  t.test(
    `new hosts wait for those of ${nameOf(PREVIOUS_RELEASE)} in a move from ${change}`,
    async (t) => {
      const members: Awaited<ReturnType<typeof start>>[] = []
      t.teardown(() => Promise.all(members.map(({ cluster }) => cluster.close())))
      const addTwo = async (folder: string, options: object) => {
        for (let i = 0; i < 2; i++) {
          const seeds = members.map(({ cluster }) => cluster.self.endpoint)
          members.push(await start(folder, seeds, options))
        }
        return members.slice(-2)
      }
      const old = await addTwo(built(PREVIOUS_RELEASE), before)
      await until(() => old.every(({ seen }) => seen.hasOwned))
      t.same(await old[0].add(), [1])

      let fresh = await addTwo(process.cwd(), after)
      await until(() => fresh.every(({ seen }) => seen.faults.length > 0 || seen.hasOwned))
      t.same([await fresh[0].add(), await old[1].add()], [[2], [3]])
      for (const { seen, cluster } of fresh) {
        t.same(seen, { faults: ['RING_MISMATCH'], hasOwned: false })
        t.match(cluster.readiness().reasons.join(), 'does not host the entities "counters"')
      }
      for (const { seen, cluster, ring } of old) {
        t.same(
          [seen.faults, cluster.stats.messagesMalformed, ring.peers.members.length],
          [[], 0, 1],
        )
      }

      const file = join(t.testdir(), 'counters.jsonl')
      await old[0].gyre.exportEntities(old[0].cluster, 'counters', file)
      for (const { cluster } of old) await cluster.leave()
      // The memory store replaces a database only after a restart.
      if (change === 'a database to memory') {
        await until(() =>
          fresh.every(({ cluster }) => /has gone/.test(cluster.readiness().reasons)),
        )
        await Promise.all(members.splice(0).map(({ cluster }) => cluster.close()))
        fresh = await addTwo(process.cwd(), after)
      }
      await until(() =>
        fresh.every(({ seen, cluster }) => seen.hasOwned && cluster.readiness().ready),
      )
      await fresh[0].gyre.importEntities(fresh[0].cluster, [file])
      t.same(await fresh[1].add(), [4])
    },
  )
}
