import t from 'tap'
import { Group, rowOf } from './helpers.js'

function withRow(names: string): Group {
  const group = Group.started(names)
  group.commit(names[0], undefined, rowOf('1'))
  return group.run()
}

/** Lets the ballots that wait for an unresponsive replica continue with a quorum. */
function hurry(group: Group, name: string): Group {
  for (let phase = 0; phase < 6; phase++) group.sync().at(name).timeout()
  return group.run()
}

t.test('a stalled backup is removed once its replacement has a copy', async (t) => {
  const group = withRow('abc')
  group.isHeld = ({ to, message }) => to === 'b' || message.body.type === 'batch'
  t.equal(hurry(group.see('abc', { stalled: ['b'] }, 'a'), 'a').assignment('a'), 'ab+c')
  t.equal(hurry(group.partition('b'), 'a').assignment('a'), 'ac')
  t.equal(group.read('a'), '1')
  t.equal(group.heal().sync().assignment('b'), 'ac', 'the backup does not return by itself')
  t.equal(group.see('abc').sync().assignment('b'), 'ab')
  t.equal(group.at('a').view?.stalls, undefined)
})

t.test('a primary that reaches no host keeps its backup', async (t) => {
  const group = withRow('abc').see('abc', { stalled: ['b', 'c'] }, 'a')
  t.equal(group.sync().assignment('a'), 'ab')
  t.equal(
    withRow('ab')
      .see('ab', { stalled: ['b'] }, 'a')
      .sync()
      .assignment('a'),
    'ab',
  )
})

t.test('a stalled learner is removed even if no host can replace it', async (t) => {
  const group = withRow('ab').kill('b').add('c')
  group.isHeld = ({ message }) => message.body.type === 'batch'
  t.equal(group.see('ac').run().assignment('a'), 'a+c')
  t.equal(
    group
      .see('ac', { stalled: ['c'] }, 'a')
      .sync()
      .read('a'),
    '1',
  )
})

t.test('another voter coordinates if the coordinator has stalled', async (t) => {
  const group = withRow('abcd').see('cabd').run()
  t.equal(group.assignment('c'), 'ca')
  group.partition('a').see('cabd', { stalled: ['a'] }, 'c')
  t.equal(hurry(group, 'b').assignment('c'), 'cb')
  t.equal(group.heal().sync().sync().at('a').coordinator, 'b', 'the view records the stall')
  t.equal(group.assignment('a'), 'cb')
})
