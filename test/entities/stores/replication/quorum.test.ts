import t from 'tap'
import { Group, type Packet, rowOf } from './helpers.js'

/** Returns a group in which `b` was cut off, while `a` passed the row `2` to `c` and then ended. */
function afterSuccession(): Group {
  const group = Group.started('ab')
  group.commit('a', undefined, rowOf('1'))
  group.run().partition('b').see('b').see('a').add('c').see('ac').run()
  group.commit('a', '1', rowOf('2'))
  group
    .run()
    .kill('a')
    .see('c', { ended: ['a'] }).packets = []
  return group
}

const UNHEARD = { ended: ['a'], unheard: ['a'] }

t.test('ended voters are not discounted while a successor may exist', async (t) => {
  const doubts = [{ strangers: ['c'] }, { missing: ['c'] }, { isDiscovering: true }]
  for (const doubt of doubts) {
    const group = afterSuccession().see('b', { ...UNHEARD, ...doubt })
    t.equal(group.sync().at('b').view?.number, 1, JSON.stringify(doubt))
    t.same([group.heal().see('bc', UNHEARD).sync().read('b'), group.losses], ['2', []])
  }
})

t.test('a timeout does not replace the response of a live successor', async (t) => {
  const group = afterSuccession().see('bc', UNHEARD, 'b').run()
  group.at('b').timeout()
  group.run().at('b').timeout()
  t.equal(group.at('b').view?.number, 1)
})

t.test('a survivor reports a possible loss only if it was out of contact', async (t) => {
  for (const unheard of [[], ['a']]) {
    const group = Group.started('ab').kill('a')
    group.see('b', { ended: ['a'], unheard, missing: unheard.length > 0 ? [] : ['x'] }).run()
    t.equal(group.assignment('b'), 'b')
    const reports = unheard.map(() => ({ reason: 'uncertain', slots: [0], voters: ['a'], by: 'b' }))
    t.same(group.losses, reports)
  }
})

t.test('a leaving survivor reports a possible loss, although it was in contact', async (t) => {
  const group = Group.started('ab')
    .partition('b')
    .see('ab', { leaving: ['b'] }, 'a')
  for (let phase = 0; phase < 2; phase++) group.run().at('a').timeout()
  t.equal(group.outcome(group.commit('a', undefined, rowOf('1'))), 'done', 'a has dropped b')
  group.kill('a').add('c').heal().packets = []
  group.see('bc', { ended: ['a'], leaving: ['b'] }).sync()
  t.match(group.losses, [{ by: 'b', reason: 'uncertain' }])
})

t.test('only a replica that the other voters could evict probes them', async (t) => {
  const probing = (names: string, backups: number): string => {
    const group = Group.started(names, { backups })
    return [...names].filter((name) => group.at(name).probe()).join('')
  }
  t.same([probing('ab', 0), probing('ab', 1), probing('abc', 1)], ['b', 'b', ''])
  t.equal(probing('abc', 2), 'abc', 'two backups survive the crash of a majority')
})

t.test('a probe does not disturb a view change', async (t) => {
  const group = Group.started('ab').see('ba')
  group.at('b').probe()
  group.collect()
  group.packets.reverse()
  t.equal(group.run().assignment('b'), 'ba')
})

/** Lets the minority `a` of three continue alone, and replaces its process several times. */
function splitOff(replacements: string): { group: Group; last: string } {
  const group = Group.started('abc', { backups: 2 })
  group.commit('a', undefined, rowOf('1'))
  group.run().partition(`a${replacements}`).see('bc').see('a', { overdueIn: 1 }).run()
  group.commit('b', '1', rowOf('majority'))
  group.commit('a', '1', rowOf('minority'))
  let last = 'a'
  for (const name of replacements) {
    group
      .add(name)
      .see(last + name)
      .run()
      .kill(last)
      .see(name, { ended: [last] })
      .run()
    last = name
  }
  group.run().packets = []
  return { group, last }
}

for (const replacements of ['', 'd', 'defghijk']) {
  t.test(`the majority wins after ${replacements.length} changes in the minority`, async (t) => {
    const { group, last } = splitOff(replacements)
    t.equal(group.read(last), 'minority')
    t.equal(group.heal().see(`bc${last}`).sync().sync().read('b'), 'majority')
    const reports = group.losses.map(({ by, reason }) => `${by} ${reason}`)
    t.same(reports, ['a uncertain', `${last} diverged`])
  })
}

/** Cuts off both holders of the slot from the majority `cde`, and from each other. */
function isolateHolders(preference = 'abcde'): Group {
  const group = Group.started('abcde')
  group.commit('a', undefined, rowOf('1'))
  group.run().see(preference).run().isHeld = ({ from, to }) =>
    [from, to].some((name) => 'ab'.includes(name))
  for (const name of 'ab') group.see(name, { overdueIn: group.at(name).view?.number })
  return group.see('cde').run()
}

t.test(
  'a holder that has dropped its copy in a minority does not erase the other copy',
  async (t) => {
    // The minority of `a` wins a tie, so `b` drops its copy. Either replica can be the primary.
    for (const preference of ['abcde', 'bacde']) {
      const group = isolateHolders(preference)
      group.packets = []
      const isHeld = (types: string[]) => (packet: Packet) =>
        types.includes(packet.message.body.type)
      group.isHeld = (packet) => isHeld(['batch'])(packet) || /[cde]/.test(packet.from + packet.to)
      group.see('ab').sync().packets = []
      t.same([group.assignment('b'), group.at('b').rows[0].size], ['a+b', 0])
      group.isHeld = isHeld(['accept'])
      group.see(preference).sync().sync()
      const [primary] = preference
      t.equal(
        group.read(primary),
        primary === 'a' ? '1' : 'retry',
        'a primary without a copy waits',
      )
      t.equal(group.heal().sync().read(primary), '1')
      t.same([group.assignment('c'), group.at('b').rows[0].size], [preference.slice(0, 2), 1])
    }
  },
)

t.test('a slot whose holders have all dropped it restarts empty, and is reported', async (t) => {
  const group = isolateHolders()
  group.add('x').packets = []
  group.partition('abx').see('abx').sync().sync()
  group
    .see('abx', { leaving: ['a', 'b'] })
    .sync()
    .kill('x').packets = []
  t.equal(group.heal().see('abcde').sync().sync().read('a'), undefined)
  t.ok(group.losses.some(({ by, reason }) => by === 'c' && reason === 'emptied'))
})

t.test('a split is recognised even if its evictions have been forgotten', async (t) => {
  const { group } = splitOff('')
  for (let count = 0; count < 40; count++) {
    const name = String.fromCharCode(0x100 + count)
    group.add(name).see(`bc${name}`).run().kill(name).see('bc').run()
  }
  group.packets = []
  t.equal(group.heal().see('bca').sync().sync().read('b'), 'majority')
  t.match(group.losses.at(-1), { by: 'a', reason: 'diverged' })
})

t.test(
  'views without the mark of a minority are ordered by their evictions and numbers',
  async (t) => {
    const strip = (group: Group, name: string): void => {
      const { view } = group.at(name)
      const evictions = view?.evictions.map(({ byMinority: _mark, ...eviction }) => eviction)
      Object.assign(view ?? {}, { evictions })
    }
    const group = Group.started('ab')
      .partition('b')
      .see('a')
      .see('b', { ended: ['a'] })
    group
      .add('c')
      .see('ac')
      .run()
      .kill('a')
      .see('c', { ended: ['a'] })
      .run().packets = []
    for (const name of 'bc') strip(group, name)
    group.heal().see('bc').sync()
    t.match(group.losses, [{ by: 'b', reason: 'diverged' }], 'the evicted voter yields')
    const twins = Group.started('ab')
      .partition('b')
      .see('a')
      .see('b', { ended: ['a'] })
    strip(twins, 'b')
    twins.heal().see('ab').sync()
    t.match(twins.losses, [{ by: 'b', reason: 'diverged' }], 'the lower view id wins a tie')
  },
)
