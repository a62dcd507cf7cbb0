import t from 'tap'
import { Entity, type RegisteredEntities } from '../../../lib/entities/index.js'
import type { AdapterStatus } from '../../../lib/index.js'
import { type Members, errorOf, keyOn, sleep, withMembers } from '../members.js'

class Journal extends Entity<{ seen: number[][] }> {
  state = 0
  async note(caller: number, at: number, ms: number) {
    this.env.seen[caller].push(at)
    if (ms > 0) await sleep(ms)
    this.state++
  }
}

async function open(members: Members, maxWaitMs?: number) {
  const seen: number[][] = members.clusters.map(() => [])
  const all = members.clusters.map((_, index) => {
    const options = { env: { seen }, maxWaitMs: index === 0 ? maxWaitMs : undefined }
    return members.openOn(index, 'journals', Journal, options)
  })
  await Promise.all(all.map(({ ring }) => ring.settled()))
  const key = keyOn(all[0])
  const burst = (caller: number, count: number, ms: number) => {
    const stub = (all[caller] as RegisteredEntities<Journal>).get(key)
    return Promise.all(Array.from({ length: count }, (_, at) => errorOf(stub.note(caller, at, ms))))
  }
  const refusals = () => {
    return (members.clusters[0].status().adapters as AdapterStatus[])[0].counters!.callsRefused
  }
  return { seen, burst, refusals }
}

const inversionsOf = (order: number[]) => order.filter((at, index) => at < order[index - 1]).length

t.test('a burst to one key runs in order, and most calls are refused at most once', async (t) => {
  for (const [callers, ms] of [
    [[0], 0],
    [[1], 0],
    [[1], 10],
    [[0, 1], 2],
  ] as const) {
    await withMembers(2, async (members) => {
      const { seen, burst, refusals } = await open(members)
      const errors = await Promise.all(callers.map((caller) => burst(caller, 2_500, ms)))
      const title = `from ${callers}, ${ms} ms each`
      t.same(errors.flat().filter(Boolean), [], title)
      for (const caller of callers)
        t.ok(inversionsOf(seen[caller]) <= 1, `${inversionsOf(seen[caller])} inversions`)
      t.ok(refusals() <= 2_500 * callers.length, `${refusals()} refusals`)
    })
  }
})

t.test("the calls that wait in order keep to the owner's maxWaitMs", async (t) => {
  await withMembers(2, async (members, world) => {
    const { seen, burst } = await open(members, 1_000)
    const first = burst(1, 1_500, 10)
    await world.sleep(100)
    const startedAt = world.now
    const errors = [...(await burst(1, 100, 10)), ...(await first)].filter(Boolean)
    t.ok(world.now - startedAt < 1_200, `${world.now - startedAt} ms`)
    t.same([...new Set(errors.map(({ code }) => code))], ['BUSY'])
    t.equal(errors.length + seen[1].length, 1_600, 'no refused call has run')
  })
})

t.test('a burst survives the departure of its owner', async (t) => {
  await withMembers(2, async (members, world) => {
    const { seen, burst } = await open(members)
    const errors = burst(1, 2_500, 2)
    await world.sleep(500)
    await members.clusters[0].leave()
    t.same([(await errors).filter(Boolean), new Set(seen[1]).size], [[], 2_500])
  })
})
