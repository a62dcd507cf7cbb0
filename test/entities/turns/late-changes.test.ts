import { randomUUID } from 'node:crypto'
import t from 'tap'
import { Entity, testEntity } from '../../../lib/entities/index.js'
import { ValueCodec } from '../../../lib/entities/records/value-codec.js'
import { LateChanges } from '../../../lib/entities/turns/late-changes.js'
import { sleep, withMembers } from '../members.js'

/** The late work of each method waits for this function. */
let load: () => Promise<number>
let seen: unknown

class Thing extends Entity {
  state = { count: 0, list: [] as number[] }
  increment(isLate = true): void {
    if (isLate) void load().then(() => this.state.count++)
  }
  replace(): void {
    void load().then((count) => (this.state = { count, list: [] }))
  }
  assign(): void {
    void (async () => (this.state.count = await load()))()
  }
  capture(): void {
    const { list } = this.state
    void load().then((item) => list.push(item))
  }
  spoil(): void {
    void load().then(() => (this.state.count = NaN))
  }
  read(): void {
    this.state.count = 7
    void load().then(() => (seen = structuredClone(this.state)))
  }
}

const METHODS = ['increment', 'replace', 'assign', 'capture', 'spoil'] as const
const errorIn = (method: string): { message: RegExp } => {
  return {
    message: new RegExp(`^the state was changed after \\w+\\("\\w+"\\)\\.${method}\\(\\) had`),
  }
}

/** Returns a function that finishes the late work. */
function holdLoad(): () => Promise<void> {
  let finish: (value: number) => void
  const loaded = new Promise<number>((resolve) => (finish = resolve))
  load = () => loaded
  return () => (finish(1), new Promise(setImmediate))
}

for (const method of METHODS) {
  t.test(`a late change in ${method}() fails a simulation that ends soon after it`, async (t) => {
    load = () => sleep(5).then(() => 1)
    const run = withMembers(1, async (members) => {
      await (await members.open('things', Thing))[0].get('a')[method]()
      await sleep(10)
    })
    await t.rejects(run, errorIn(method))
  })

  t.test(`a late change in ${method}() fails the call of a unit test`, async (t) => {
    load = async () => 1
    await t.rejects(testEntity(Thing).stub[method](), { code: 'BAD_OPTION', ...errorIn(method) })
  })
}

t.test('a simulation emits the fault for a long timer in a rare branch', async (t) => {
  load = () => sleep(60_000).then(() => 1)
  const faults: Error[] = []
  const run = withMembers(1, async (members) => {
    const [things] = await members.open('things', Thing)
    members.clusters[0].on('fault', (error) => void faults.push(error))
    await Promise.all(Array.from({ length: 50 }, (_, at) => things.get('a').increment(at === 40)))
    await sleep(120_000)
  })
  await t.rejects(run, errorIn('increment'))
  t.match(faults, [errorIn('increment')])
})

t.test('a late change fails a simulation although its process is killed', async (t) => {
  load = () => sleep(5).then(() => 1)
  const run = withMembers(1, async (members, world) => {
    await (await members.open('things', Thing))[0].get('a').capture()
    await sleep(10)
    world.kill(0)
  })
  await t.rejects(run, errorIn('capture'))
})

t.test('a change between two calls fails the next step of a unit test', async (t) => {
  const finish = holdLoad()
  const thing = testEntity(Thing)
  await thing.stub.assign()
  await finish()
  t.throws(() => thing.state, errorIn('assign'))
})

t.test('a change after the last call of a unit test is an unhandled rejection', async (t) => {
  const finish = holdLoad()
  const { unhandled } = await catchRejections(async () => {
    await testEntity(Thing).stub.increment()
    await finish()
  })
  t.match(unhandled, [errorIn('increment')])
})

/** Keeps the unhandled rejections of `body` from the test runner. */
async function catchRejections(body: () => Promise<void>): Promise<{ unhandled: unknown[] }> {
  const [unhandled, { emit }] = [[] as unknown[], process]
  process.emit = function (this: unknown, event: string, ...args: unknown[]) {
    if (event !== 'unhandledRejection') return Reflect.apply(emit, this, [event, ...args])
    return unhandled.push(args[0]) > 0
  } as typeof emit
  await body().finally(() => (process.emit = emit))
  return { unhandled }
}

t.test('a late read is harmless, even if the codec never repeats a text', async (t) => {
  const codec = {
    stringify: (value: unknown) => JSON.stringify([randomUUID(), value]),
    parse: (text: string) => JSON.parse(text)[1],
  }
  load = () => sleep(5).then(() => 1)
  await withMembers(1, async (members) => {
    await (await members.open('things', Thing, { codec }))[0].get('a').read()
    await sleep(10_000)
    t.same([seen, members.faults], [{ count: 7, list: [] }, []])
  })
})

t.test(
  'outside a test, each method has a few samples, and only one if they are large',
  async (t) => {
    for (const [length, expected] of [
      [1, 24],
      [300_000, 1],
    ]) {
      const reports: string[] = []
      const reporter = { lateChange: ({ method }: { method: string }) => reports.push(method) }
      const [codec, parsed] = [new ValueCodec('things', undefined), { get: () => undefined }]
      const changes = new LateChanges(codec, parsed as never, reporter as never)
      const states: string[][] = []
      for (let at = 0; at < 60; at++) {
        const state = ['x'.repeat(length)]
        states.push(state)
        const method = at === 59 ? 'rare' : 'busy'
        changes.returned({ key: 'a', method } as never, { state } as never, JSON.stringify(state))
        if (at % 20 === 19) changes.tick()
      }
      for (const state of states) state.push('late')
      for (let tick = 0; tick < 8; tick++) changes.tick()
      t.same(reports.sort(), [...Array(expected).fill('busy'), 'rare'])
    }
  },
)
