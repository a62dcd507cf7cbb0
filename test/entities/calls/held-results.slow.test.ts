import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { readSlowly } from '../../support/slow-reader.js'
import { Members, errorOf, keyOn, never, sleep } from '../members.js'

const LIMIT = 12_000_000
/** A sixth of the limit, because nothing is stored in memory. */
const BUDGET = 2_000_000
const SIZE = 200_000
const range = (length: number) => Array.from({ length }, (_, index) => index)
let runs = 0

class Doc extends Entity<any> {
  state = { sizes: 0 }
  reader = new EntityTask(
    this,
    'reader',
    async ({ self, key }: any) => {
      if (key.startsWith('blocker')) await never()
      const texts: string[] = await Promise.all(range(60).map(() => self.read()))
      return texts.join('').length
    },
    (outcome) => void (this.state.sizes = outcome.status === 'completed' ? outcome.result : -1),
    { runOn: 'any' },
  )
  read(_padding?: string) {
    runs++
    return 'x'.repeat(SIZE)
  }
  async readLater() {
    await sleep(100)
    return this.read()
  }
  async readFrom(key: string): Promise<number> {
    return (await this.env.docs.get(key).read()).length
  }
  startReader() {
    this.reader.start()
  }
  sizes() {
    return this.state.sizes
  }
}

interface Scene {
  readonly members: Members
  /** The type on the host with a small limit, on the slow member, and on a member that keeps up. */
  readonly docs: any[]
  readonly memory: Members['clusters'][number]['memory']
  /** Returns the most memory that was charged for results on the host. */
  peak(): number
}

async function withSlowCaller(body: (scene: Scene) => Promise<void>): Promise<void> {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const host = await world.join(0, { maxMemoryBytes: LIMIT })
    const members = new Members(world, [host, await world.join(1), await world.join(2)])
    await world.sleep(1_000)
    const docs = await members.open('docs', Doc)
    const { memory } = host
    const charge = memory.chargeResults.bind(memory)
    let peak = (runs = 0)
    memory.chargeResults = (bytes) => {
      charge(bytes)
      peak = Math.max(peak, memory.resultBytes)
    }
    const endSlowness = readSlowly(members.clusters[1].id, 50)
    await body({ members, docs, memory, peak: () => peak }).finally(endSlowness)
  })
}

const refusalsOn = ({ clusters }: Members) =>
  clusters[0].status().adapters![0].counters!.callsRefused

t.test("a slow caller's reads wait with that caller, and delay no other caller", async (t) => {
  await withSlowCaller(async ({ members, docs: [own, slow, fast], memory, peak }) => {
    const { world } = members
    const reads = range(150).map((n) => slow.get(keyOn(own, `k${n % 10}-`)).read())
    await world.sleep(100)
    t.ok(memory.resultBytes >= BUDGET - SIZE && memory.usedBytes >= memory.resultBytes)
    const startedAt = world.now
    for (const n of range(3)) await fast.get(keyOn(own, `k${n}-`)).read('y'.repeat(SIZE))
    t.ok(world.now - startedAt < 100, 'another member is served immediately')
    t.equal((await Promise.all(reads)).filter(({ length }) => length === SIZE).length, 150)
    t.equal(runs, 153, 'no method has run twice')
    t.ok(peak() <= 2 * (BUDGET + SIZE), `${peak()} bytes`)
    t.equal(memory.resultBytes, 0)
  })
})

t.test('a burst that fits is not refused', async (t) => {
  await withSlowCaller(async ({ members, docs: [own, slow] }) => {
    await Promise.all(range(10).map(() => slow.get(keyOn(own)).read()))
    t.equal(refusalsOn(members), 0)
  })
})

t.test('results that wait for a slow store are bounded too', async (t) => {
  await withSlowCaller(async ({ members, docs: [own], memory, peak }) => {
    members.intercept.commit = (real) => sleep(200).then(real)
    await Promise.all(range(100).map(() => own.get(keyOn(own)).read()))
    t.ok(peak() > BUDGET && peak() <= 2 * (BUDGET + SIZE), `${peak()} bytes`)
    t.same([runs, memory.resultBytes], [100, 0])
  })
})

t.test('nested calls from a slow member are not refused', async (t) => {
  await withSlowCaller(async ({ members, docs: [own, slow], peak }) => {
    const read = (n: number) => slow.get(keyOn(slow, `k${n}-`)).readFrom(keyOn(own, `k${n}-`))
    await Promise.all(range(30).map(read))
    t.same([runs, refusalsOn(members), peak() >= 30 * SIZE], [30, 0, true])
  })
})

t.test('results of turns that had all started are discarded as a last resort', async (t) => {
  await withSlowCaller(async ({ members, docs: [own, slow], memory }) => {
    const reads = range(100).map((n) => slow.get(keyOn(own, `k${n}-`)).readLater())
    await members.world.sleep(300)
    t.ok(memory.resultBytes < 9_000_000, `${memory.resultBytes} bytes`)
    t.equal((await Promise.all(reads)).filter(({ length }) => length === SIZE).length, 100)
    t.equal(memory.resultBytes, 0)
  })
})

t.test('the results for a caller that has died are refunded', async (t) => {
  await withSlowCaller(async ({ members: { world }, docs: [own, slow], memory }) => {
    for (const n of range(100)) void errorOf(slow.get(keyOn(own, `k${n}-`)).read())
    await world.sleep(300)
    t.ok(memory.resultBytes > 0)
    world.kill(1)
    await world.sleep(100)
    t.equal(memory.resultBytes, 0)
  })
})

t.test('the results for a task on a slow member are bounded', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const host = await world.join(0, { maxMemoryBytes: LIMIT })
    const members = new Members(world, [host, await world.join(1)])
    await world.sleep(1_000)
    const own = members.openOn(0, 'docs', Doc, { maxTasks: 1 })
    const other = members.openOn(1, 'docs', Doc)
    await Promise.all([own.ring.settled(), other.ring.settled()])
    t.teardown(readSlowly(members.clusters[1].id, 50))
    const doc = own.get(keyOn(own))
    let peak = 0
    await own.get(keyOn(own, 'blocker')).startReader()
    await doc.startReader()
    for (let step = 0; step < 200; step++) {
      await world.sleep(50)
      peak = Math.max(peak, host.memory.resultBytes)
    }
    t.ok(peak > BUDGET && peak <= 2 * (BUDGET + SIZE), `${peak} bytes`)
    t.same([await doc.sizes(), host.memory.resultBytes], [60 * SIZE, 0])
  })
})
