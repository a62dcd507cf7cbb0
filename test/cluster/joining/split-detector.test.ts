import t from 'tap'
import { SplitDetector } from '../../../lib/cluster/joining/split-detector.js'

const [SELF, OTHER] = ['10.0.0.1:7946', '10.0.0.2:7946']

/** Plays steps that concern one registered member, and returns the codes of the faults and of the split. */
function play(steps) {
  const self = { id: 'self', endpoint: SELF }
  const state = { now: 0, id: 'other', stamp: 0, incarnation: 1, isLive: false, isListed: true }
  const other = () => ({ id: state.id, endpoint: OTHER, incarnation: state.incarnation })
  const faults = []
  const detector = new SplitDetector({
    runtime: { now: () => state.now },
    notifier: { fault: ({ code }) => faults.push(code) },
    roster: {
      get: other,
      isLive: () => state.isLive,
      live: () => (state.isLive ? [self, other()] : [self]),
    },
  })
  const registry = {
    entries: () => [self, ...(state.isListed ? [{ ...other(), stamp: String(state.stamp) }] : [])],
    rivalAt: () => state.rival,
  }
  const lookUp = (changes) => {
    Object.assign(state, { isListed: true }, changes)
    detector.update([{ registry }, {}], SELF)
  }
  const actions = {
    wait: () => lookUp({ now: state.now + 10_000 }),
    renew: () => lookUp({ stamp: state.stamp + 1 }),
    fail: () => detector.contactFailed(OTHER),
    expire: () => lookUp({ isListed: false }),
    replace: () => lookUp({ id: 'successor' }),
    flicker: () => state.incarnation++,
    join: () => (state.isLive = true),
    overwrite: () => lookUp({ rival: 'other' }),
  }
  lookUp()
  for (const step of steps.split(' ')) actions[step]()
  return [faults.join(), detector.split?.code ?? '']
}

for (const [title, steps, fault, split = fault] of [
  [
    'a renewal after a failed contact proves a split',
    'wait wait renew fail renew renew',
    'NOT_REACHED',
  ],
  ['a member has 20 s to join', 'wait renew fail renew fail renew', ''],
  ['a member that only gossip has hidden is not apart', 'wait wait renew wait renew renew', ''],
  ['a member that has crashed is not apart', 'wait wait renew fail wait fail wait', ''],
  ['a contact before a restart proves nothing', 'wait wait fail renew renew', ''],
  ['a member that has been live starts again', 'wait wait renew fail flicker renew renew', ''],
  ['a new entry starts again', 'wait wait renew fail expire renew', ''],
  ["a successor's entry starts again", 'wait wait renew fail replace renew', ''],
  ['a split ends when the member joins', 'wait wait renew fail renew join', 'NOT_REACHED', ''],
  ['a split ends when the entry expires', 'wait wait renew fail renew expire', 'NOT_REACHED', ''],
  ['a rival proves a split', 'overwrite wait', 'ADDRESS_SHARED'],
  ['a rival within the cluster is not a split', 'join overwrite', ''],
]) {
  t.test(title, async (t) => t.same(play(steps), [fault, split]))
}
