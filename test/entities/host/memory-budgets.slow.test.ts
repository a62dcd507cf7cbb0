import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, errorOf, keyOn, sleep } from '../members.js'

const LIMIT = 1_000_000
const TEXT = 'x'.repeat(50_000)

class Doc extends Entity<any> {
  state = ''
  write(text: string) {
    this.state = text
  }
  async read(ms: number, _padding?: string) {
    const { probe } = this.env
    probe.most = Math.max(probe.most, ++probe.running)
    await sleep(ms)
    probe.running--
    return this.state.length
  }
}

const range = (length: number) => Array.from({ length }, (_, index) => index)

/** Node 0 has a small limit, and node 1 has the default. */
async function withDocs(body: (docs: any[], members: Members, probe: any) => Promise<void>) {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = [await world.join(0, { maxMemoryBytes: LIMIT }), await world.join(1)]
    const members = new Members(world, clusters)
    const probe = { running: 0, most: 0 }
    await world.sleep(1_000)
    await body(await members.open('docs', Doc, { env: { probe } }), members, probe)
  })
}

t.test('maxMemoryBytes rejects invalid values', async (t) => {
  for (const maxMemoryBytes of [0, 512, NaN, '1GB' as never])
    await t.rejects(joinCluster({ maxMemoryBytes }), { code: 'BAD_OPTION', message: /maxMemory/ })
})

t.test("the cache of a database's rows is bounded in bytes", async (t) => {
  await withDocs(async ([docs], { clusters: [cluster, other] }) => {
    for (const n of range(60)) await docs.get(keyOn(docs, `k${n}-`)).write(TEXT)
    const { active, memoryBytes, memoryLimitBytes } = cluster.status().adapters![0].gauges!
    t.same([active, memoryLimitBytes], [9, LIMIT])
    t.ok(memoryBytes > 9 * TEXT.length && memoryBytes <= LIMIT / 2)
    t.equal(other.memory.usedBytes, 0, 'each simulated node has its own account')
    t.equal(await docs.get(keyOn(docs, 'k0-')).read(0), TEXT.length)
    await docs.close()
    t.equal(cluster.memory.usedBytes, 0)
  })
})

t.test('calls wait with their caller while large calls fill the owner', async (t) => {
  await withDocs(async ([own, docs], { clusters, world }, probe) => {
    const calls = range(40).map((n) => docs.get(keyOn(own, `k${n}-`)).read(200, TEXT))
    await world.sleep(100)
    t.equal(clusters[1].memory.outgoingBytes, 40 * (TEXT.length + 2))
    t.equal(await docs.get(keyOn(own, 'k0-')).read(0), 0, 'a small call to an active entity runs')
    await Promise.all(calls)
    t.equal(probe.most, 10)
    for (const { memory } of clusters) t.same([memory.servingBytes, memory.outgoingBytes], [0, 0])
  })
})

t.test('the rows of busy entities are bounded too', async (t) => {
  await withDocs(async ([own, docs], { world }, probe) => {
    const keys = range(40).map((n) => keyOn(own, `k${n}-`))
    for (const key of keys) await docs.get(key).write(TEXT)
    await Promise.all(
      keys.map((key, n) => world.sleep(20 * n).then(() => docs.get(key).read(1_000))),
    )
    t.ok(probe.most <= 20, `${probe.most} turns ran at once`)
  })
})

t.test('a caller cannot fill its memory with arguments', async (t) => {
  await withDocs(async ([docs, other]) => {
    const calls = range(30).map((n) => errorOf(docs.get(keyOn(other, `k${n}-`)).read(9, TEXT)))
    const errors = (await Promise.all(calls)).filter(Boolean)
    t.equal(errors.length, 8)
    t.match(errors[0], {
      code: 'BUSY',
      message: /was not sent.*memory.*await some/,
      hadNoEffect: true,
    })
  })
})
