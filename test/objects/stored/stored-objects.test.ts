import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { storedObjects } from '../../../lib/objects/stored/index.js'
import { errorOf, never, sleep } from '../../entities/members.js'
import { range, withBoxes } from './boxes.js'

const isPositive = ({ value }) => value > 0
const refuse = () => Promise.reject(new Error('unreachable'))

t.test('invalid options are rejected', (t) =>
  withBoxes(1, {}, async (boxes) => {
    const valid = { store: boxes.storeOf(0), open: () => 0, snapshot: () => 0 }
    const mistakes = [
      { store: undefined },
      { snapshot: 1 },
      { keepOpen: true },
      { saveMs: 0 },
      { save: 1 },
    ]
    for (const mistake of mistakes) {
      const create = () =>
        storedObjects(boxes.clusters[0], 'new', { ...valid, ...mistake } as never)
      t.throws(create, { code: 'BAD_OPTION', message: new RegExp(Object.keys(mistake)[0]) })
    }
  }),
)

t.test('a change is saved within a second, and an unchanged object writes nothing', (t) =>
  withBoxes(1, {}, async (boxes, world) => {
    await boxes.save('a', 1)
    await world.sleep(3_000)
    await boxes.set('a', { text: 'two' })
    await world.sleep(1_100)
    const { writes } = boxes
    await world.sleep(5_000)
    world.kill(0)
    t.equal(boxes.writes, writes)
    await boxes.startAll()
    t.same(await boxes.get('a'), { text: 'two' })
  }),
)

t.test('a handoff and a stop save large and small snapshots that have changed in place', (t) =>
  withBoxes(2, { saveMs: 3_600_000 }, async (boxes, world) => {
    const text = 'x"\u{1F600}€'.repeat(70_000)
    await boxes.save('a', new Uint8Array(250_000))
    await boxes.use('a', ({ value }) => value.fill(7, -1))
    const owner = boxes.ownerOf('a')
    await boxes.stop(owner)
    t.equal((await boxes.get('a')).at(-1), 7)
    await boxes.start(owner)
    await world.sleep(2_000)
    for (const value of [text, 'small']) {
      await boxes.set('a', value)
      await boxes.restart()
      t.ok((await boxes.get('a')) === value)
    }
    t.same(boxes.faults, [])
  }),
)

t.test('concurrent saves share their writes', (t) =>
  withBoxes(1, {}, async (boxes, world) => {
    await boxes.save('a', 0)
    const { writes } = boxes
    boxes.intercept.commit = (real) => sleep(300).then(real)
    await Promise.all(
      range(50).map((at) => world.sleep(5 * at).then(() => boxes.save('a', at + 1))),
    )
    t.equal(boxes.writes - writes, 2)
  }),
)

for (const [code, value] of [
  ['MESSAGE_TOO_LARGE', new Uint8Array(24_000_001)],
  ['BAD_VALUE', { at: new Date(0) }],
] as const) {
  t.test(`a snapshot that fails with ${code} is reported once, and prevents an eviction`, (t) =>
    withBoxes(1, { idleMs: 100, max: 1 }, async (boxes, world) => {
      await boxes.save('a', 1)
      await boxes.set('a', value)
      await t.rejects(boxes.get('b'), { code: 'BUSY' })
      await t.rejects(boxes.save('a', value), { code })
      await world.sleep(3_000)
      t.same([boxes.openKeys, boxes.faultCodes], [['a'], [code]])
      const { gauges, counters, problems } = boxes.status()
      t.match(gauges, { openObjects: 1, unsavedObjects: 1, failingObjects: 1 })
      t.ok(gauges.unsavedSeconds >= 3 && counters.failedSaves >= 3)
      t.match(problems, [{ code: 'OBJECTS_FAILING', message: /object \\"a\\"/ }])
      t.notMatch(problems[0].publicMessage, /"a\\"/)
      await boxes.restart()
      t.same(boxes.faultCodes, [code, 'STATE_LOST'])
      t.equal(await boxes.get('a'), 1)
    }),
  )
}

t.test('an object with unsaved changes outlasts an outage of the store', (t) =>
  withBoxes(1, { idleMs: 1_500 }, async (boxes, world) => {
    await boxes.save('a', 1)
    boxes.intercept.commit = refuse
    await boxes.set('a', 2)
    await world.sleep(35_000)
    t.match(boxes.status().gauges, { unsavedObjects: 1, failingObjects: 1 })
    t.same(boxes.closes, [])
    boxes.intercept = {}
    await world.until(() => boxes.closes.length > 0, 20_000)
    t.same([boxes.status().gauges.unsavedObjects, boxes.status().problems], [0, []])
    t.equal(await boxes.get('a'), 2)
  }),
)

for (const [nodes, close] of [
  [1, undefined],
  [2, never],
] as const) {
  const where = nodes === 1 ? 'of the last member' : 'with a close function that hangs'
  t.test(`a leave ${where} keeps saving beyond drainMs`, (t) =>
    withBoxes(nodes, { close }, async (boxes, world) => {
      await boxes.save('a', 1)
      await boxes.set('a', 'x'.repeat(1_500_000))
      boxes.intercept.commit = (real, key) =>
        key === 'object/a' ? sleep(1_800).then(real) : real()
      const [owner, startedAt] = [boxes.ownerOf('a'), world.now]
      await boxes.stop(owner)
      t.ok(world.now - startedAt > 10_500, 'the save has exceeded drainMs')
      boxes.intercept = {}
      await boxes.start(owner)
      await world.sleep(3_000)
      t.equal((await boxes.get('a')).length, 1_500_000)
      t.same(boxes.faultCodes, close ? ['DEADLINE'] : [])
    }),
  )
}

t.test('a leave that cannot save ends after leaveMs, and reports the loss', (t) =>
  withBoxes(1, {}, async (boxes, world) => {
    await boxes.save('a', 1)
    boxes.intercept.commit = refuse
    await boxes.set('a', 2)
    const startedAt = world.now
    await world.node(0).run(() => boxes.clusters[0].leave())
    t.ok(world.now - startedAt >= 25_000 && world.now - startedAt < 28_000)
    t.ok(boxes.faultCodes.includes('STATE_LOST'))
  }),
)

t.test('a late save of a paused owner fails, and its object is closed', (t) =>
  withBoxes(2, {}, async (boxes, world) => {
    await boxes.save('a', 'old')
    const former = boxes.ownerOf('a')
    const late = boxes.use('a', (box) => {
      world.stall(former, 8_000)
      return Object.assign(box, { value: 'late' }).save()
    })
    const outcome = errorOf(late)
    await world.sleep(6_000)
    await boxes.use('a', (box) => Object.assign(box, { value: 'new' }).save(), 1 - former)
    await world.sleep(8_000)
    t.match(await outcome, { code: 'NOT_OWNER' })
    t.ok(boxes.closes.includes('a lost'))
    t.equal(await boxes.get('a'), 'new')
  }),
)

t.test('nothing is stored if open throws, and open cannot save', (t) =>
  withBoxes(1, { open: (_, { save }) => save() }, async (boxes, world) => {
    await t.rejects(boxes.get('a'), { code: 'BAD_OPTION' })
    await world.sleep(2_000)
    t.equal(await boxes.row('boxes:saved', 'object/a'), undefined)
  }),
)

t.test('an object stays open and reopens by itself until keepOpen returns false', (t) =>
  withBoxes(1, { idleMs: 500, keepOpen: isPositive }, async (boxes, world) => {
    await Promise.all([boxes.set('a', 1), boxes.set('b', 0)])
    await boxes.restart()
    t.same(boxes.openKeys, ['a'])
    await boxes.set('a', 0)
    await world.sleep(2_000)
    t.same(boxes.openKeys, [])
    await boxes.restart()
    t.same(boxes.openKeys, [])
    t.notOk((await boxes.row('boxes:running', 'object/a'))?.data.includes('entry'), 'no claim')
  }),
)

t.test('a deleted object stays deleted, even if a save is in flight', (t) =>
  withBoxes(2, { keepOpen: isPositive }, async (boxes, world) => {
    const keys = range(6).map(String)
    await Promise.all(keys.map((key) => boxes.save(key, 1)))
    boxes.intercept.commit = (real) => sleep(100).then(real)
    for (const key of keys) void errorOf(boxes.save(key, 2))
    await world.node(0).run(() => Promise.all(keys.map((key) => boxes.objects[0].delete(key))))
    t.same(
      boxes.closes.toSorted(),
      keys.map((key) => `${key} deleted`),
    )
    await boxes.restart()
    t.same([boxes.openKeys, boxes.faults], [[], []])
    t.same(await Promise.all(keys.map((key) => boxes.get(key))), [0, 0, 0, 0, 0, 0])
  }),
)

t.test('no hook inherits the async context of a caller or of another hook', (t) => {
  const user = new AsyncLocalStorage<string>()
  const inherited: unknown[] = []
  const hook = () => (inherited.push(user.getStore()), user.enterWith('hook'), 0)
  return withBoxes(
    1,
    { open: hook, snapshot: hook, close: hook, idleMs: 50 },
    async (boxes, world) => {
      await Promise.all(range(5).map((key) => user.run('ann', () => boxes.use(`${key}`, () => {}))))
      await world.sleep(500)
      t.ok(inherited.length >= 15)
      t.same(inherited.filter(Boolean), [])
    },
  )
})

t.test('the name can be used again after its ring has been left', (t) =>
  withBoxes(1, {}, async (boxes, world) => {
    await boxes.set('a', 5)
    await world.node(0).run(() => boxes.objects[0].ring.leave())
    await world.sleep(1_000)
    const options = { store: boxes.storeOf(0), open: (_, { saved }) => saved, snapshot: Number }
    boxes.objects[0] = world.node(0).run(() => storedObjects(boxes.clusters[0], 'boxes', options))
    await world.sleep(3_000)
    t.equal(await boxes.use('a', (value) => value), 5)
  }),
)
