import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { keyOn, sleep, withMembers } from '../members.js'

let [overlaps, runs] = [0, 0]
const signals = new Map<string, AbortSignal>()
class Export extends Entity {
  state = 0
  async work(ms: number) {
    runs++
    if (signals.get(this.key)?.aborted === false) overlaps++
    signals.set(this.key, this.signal)
    await sleep(ms)
    if (signals.get(this.key) === this.signal) signals.delete(this.key)
    return ++this.state
  }
  alarm() {
    return this.work(20_000)
  }
  count() {
    return this.state
  }
}
t.beforeEach(() => {
  overlaps = runs = 0
  signals.clear()
})
const options = { ring: { slots: 1 } }

t.test('a handoff waits for a slow turn without blocking the other keys of its slot', async (t) => {
  await withMembers(2, async (members, world) => {
    const types = await members.open('exports', Export, options)
    const owner = types.findIndex(({ ring }) => ring.owns('a'))
    const caller = types[1 - owner]
    const slow = caller.get('a').work(5_000)
    await world.sleep(100)
    const closed = types[owner].close()
    await world.sleep(1_000)
    const before = Date.now()
    await caller.get('b').count()
    t.ok(Date.now() - before < 50)
    t.equal(await slow, 1)
    await closed
    t.same([runs, members.faults], [1, []])
  })
})

t.test('turns that outlast a handoff are aborted before they run on the next owner', async (t) => {
  await withMembers(2, async (members, world) => {
    const alarm = '{"format":1,"version":1,"receipts":[],"alarm":{"at":1}}'
    await members.put('exports', 'alarm', alarm, 1)
    const types = await members.open('exports', Export, options)
    const owner = types.findIndex(({ ring }) => ring.owns('a'))
    const caller = types[1 - owner]
    const calls = [caller.get('a').work(15_000), caller.get('a').count()]
    await world.sleep(2_000)
    await types[owner].close()
    t.equal(await calls[0], 1)
    await Promise.allSettled(calls)
    await world.sleep(8_000)
    t.same([overlaps, runs, await caller.get('alarm').count()], [0, 4, 1])
    t.equal(members.faults.length, 2)
    t.match(members.faults[0].message, /rolled back and will be repeated.*drainMs/)
  })
})

t.test('a turn is aborted when its slot is lost', async (t) => {
  await withMembers(3, async (members, world) => {
    const types = await members.open('exports', Export)
    const key = keyOn(types[2])
    const slow = types[0].get(key).work(28_000)
    await world.sleep(100)
    const signal = signals.get(key)!
    // After a shorter pause, the member would keep its slot.
    world.stall(2, 18_000)
    await world.sleep(22_000)
    t.match(signal.reason, { code: 'NOT_OWNER' })
    await slow.catch(() => {})
  })
})
