import t from 'tap'
import { newOperation } from '../../../../lib/entities/stores/replication/index.js'
import { Group } from './helpers.js'

/** A row of this length is charged 1,000 bytes under a key of one character. */
const DATA = '.'.repeat(829)

/** Creates a group whose slots have one row each. The limits can change later. */
function filled(names: string, slots: number, limits: Record<string, number> = {}) {
  const roomOf = (name: string, isLastCopy: boolean): number => {
    const stored = group.at(name)?.rows.reduce((sum, { bytes }) => sum + bytes, 0)
    return (limits[name] ?? Infinity) + (isLastCopy ? 1_000 : 0) - stored
  }
  const space = { account: { chargeStored() {} }, roomOf }
  const group: Group = new Group(names, { slots, space }).see(names).run()
  const { view } = group.at(names[0])
  view?.slots.forEach(({ holders }, slot) => {
    group.execute(
      holders[0],
      newOperation('commit', slot, 'k', undefined, { etag: '1', data: DATA }),
    )
  })
  const sync = (): Group => {
    for (let round = 0; round < 2; round++) {
      group.run()
      for (const replica of group.replicas.values()) replica.sync()
    }
    return group.run()
  }
  const holders = (): string => {
    const { slots: all = [] } = group.at(names[0]).view ?? {}
    return all
      .map((one) => [...one.holders, ...one.learners.map((name) => `+${name}`)].join(''))
      .join()
  }
  sync()
  return { group, limits, sync, holders }
}

t.test('a view assigns only the backups that fit, and the rest once there is room', async (t) => {
  const { group, limits, sync, holders } = filled('abc', 6, { a: 5_500, b: 4_500 })
  group
    .kill('c')
    .see('ab', { ended: ['c'] })
    .run()
  t.same(group.at('a').view?.crowded, ['a', 'b'])
  t.equal(holders().replaceAll(',', '').length, 9)
  limits.a = limits.b = 0
  sync()
  t.equal(holders().replaceAll(',', '').length, 9, 'no copy is removed for lack of room')
  limits.a = limits.b = 7_000
  sync()
  t.same([holders(), group.at('a').view?.crowded], ['ab,ba,ab,ba,ab,ba', undefined])
})

t.test('another host replaces a preferred host that has no room', async (t) => {
  const { group, limits, sync, holders } = filled('abcd', 1, { c: 500 })
  group
    .kill('b')
    .see('acd', { ended: ['b'] })
    .run()
  t.same([holders(), group.at('a').view?.crowded], ['ad', undefined])
  limits.c = 2_000
  sync()
  t.equal(holders(), 'ac')
})

t.test("a leaver's last copy may use the reserve, but its other copies are dropped", async (t) => {
  const { group, sync } = filled('abc', 1, { c: 500 })
  group.see('abc', { leaving: ['b'] }).run()
  t.equal(group.assignment('c'), 'a')
  group.see('abc', { leaving: ['a', 'b'] })
  sync()
  t.same([group.assignment('c'), group.read('c')], ['c', '1'])
})

t.test('a copy whose room has gone waits, and its learner is withdrawn', async (t) => {
  const { group, limits, sync, holders } = filled('abc', 1)
  group.isHeld = ({ message }) => message.body.type === 'accepted'
  group
    .kill('b')
    .see('ac', { ended: ['b'] })
    .run()
  limits.c = 500
  group.isHeld = () => false
  group.run()
  t.same([holders(), group.at('c').rows[0].size, group.read('a')], ['a+c', 0, '1'])
  sync()
  t.same([holders(), group.at('a').view?.crowded], ['a', ['c']])
})

t.test('a long copy stops when its learner is about to run out of memory', async (t) => {
  const { group, limits, sync, holders } = filled('abc', 1)
  for (const key of 'uvwxyz')
    group.commit('a', undefined, { etag: key, data: '.'.repeat(200_000) }, key)
  group.run().isHeld = ({ from, message }) => from === 'c' && message.body.type === 'confirm'
  group
    .kill('b')
    .see('ac', { ended: ['b'] })
    .run()
  limits.c = 100_000
  group.isHeld = () => false
  group.run()
  t.equal(group.at('c').rows[0].size, 1)
  limits.c = Infinity
  sync()
  t.same([holders(), group.at('c').rows[0].size], ['ac', 7])
})

t.test("a chunk of a copy fills only a small share of its learner's room", async (t) => {
  const { group, sync, holders } = filled('abc', 1, { c: 100_000 })
  for (let key = 0; key < 60; key++)
    group.commit('a', undefined, { etag: '1', data: DATA }, `${key}`)
  group.run().isHeld = ({ from, message }) => from === 'c' && message.body.type === 'confirm'
  group
    .kill('b')
    .see('ac', { ended: ['b'] })
    .run()
  const { bytes } = group.at('c').rows[0]
  t.ok(bytes > 0 && bytes < 10_000, `the first chunk has ${bytes} bytes`)
  group.isHeld = () => false
  sync()
  t.same([holders(), group.at('c').rows[0].size], ['ac', 61])
})

t.test('a report that lacks the size of a slot treats the slot as empty', async (t) => {
  const { group, holders } = filled('abcd', 8)
  const [before, { view }] = [holders(), group.at('a')]
  const body = { type: 'report', copied: [], sizes: [] } as const
  const message = { viewId: view!.id, viewNumber: view!.number, body }
  const sizesOf = (name: string) =>
    view!.slots.flatMap((one, slot) =>
      one.holders[0] === name ? (group.at('a')['sizes'].get(slot) ?? 0) : [],
    )
  t.same(new Set(sizesOf('b')), new Set([1_000]))
  group.deliver({ from: 'b', to: 'a', message })
  t.same([new Set(sizesOf('b')), holders()], [new Set([0]), before])
})
