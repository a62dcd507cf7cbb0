import t from 'tap'
import { termMs } from '../../../../lib/rings/ownership/index.js'
import { OwnershipTermGenerator } from '../../../../lib/rings/ownership/model/term.js'

t.test('terms increase regardless of the wall clock, and differ between members', async (t) => {
  let wallMs = 1_800_000_000_000
  const [a, b] = ['a', 'b'].map((id) => new OwnershipTermGenerator(id, () => wallMs, 0))
  const first = a.mint()
  t.equal(termMs(first), wallMs)
  t.ok(a.mint() > first, 'terms increase within one millisecond')
  wallMs -= 60_000
  t.ok(a.mint() > first, 'terms increase after the clock is set back')
  b.observe(first)
  t.ok(b.mint() > first, 'a term exceeds those received from other members')
  t.not(
    new OwnershipTermGenerator('a', () => 1, 0).mint(),
    new OwnershipTermGenerator('b', () => 1, 0).mint(),
  )
  t.ok(first < 2n ** 63n)
})

const HOUR_MS = 3_600_000
const START_MS = 1_800_000_000_000

/**
 * Creates an `OwnershipTermGenerator` with a wall clock that the test can set and a monotonic clock
 * that the test can advance.
 */
function termClock(id: string, { latestMs = 0, wrongMs = 0 } = {}) {
  let [now, setMs] = [0, wrongMs]
  const wallMs = (): number => START_MS + now + setMs
  const clock = new OwnershipTermGenerator(id, wallMs, now, latestMs)
  return {
    clock,
    /** Returns how far the next term is ahead of the true time. */
    aheadMs: () => termMs(clock.next()) - START_MS - now,
    set: (ms: number) => void (setMs = ms),
    pass(ms: number): void {
      now += ms
      clock.tick(now)
    },
  }
}

t.test('changing the wall clock of a running member does not affect its terms', async (t) => {
  for (const hours of [30, -48, 48, 1, -1]) {
    const [a, b] = [termClock('a'), termClock('b')]
    a.set(hours * HOUR_MS)
    a.pass(1_000)
    b.pass(1_000)
    t.equal(a.aheadMs(), 0, `${hours} h`)
    t.notOk(b.clock.isTooHigh(a.clock.next()))
    t.notOk(a.clock.isTooHigh(b.clock.next()), 'the terms of other members are still accepted')
    a.set(0)
    t.ok(b.clock.mint() <= a.clock.maxAccepted())
  }
})

t.test('a clock that was ahead at startup is corrected by other members', async (t) => {
  const [first, newcomer] = [termClock('a', { wrongMs: 30 * HOUR_MS }), termClock('b')]
  t.ok(newcomer.clock.isTooHigh(first.clock.next()))
  first.clock.observePeerTime(newcomer.clock.timeMs)
  newcomer.clock.observePeerTime(first.clock.timeMs)
  t.equal(first.aheadMs(), 0)
  t.equal(newcomer.aheadMs(), 0)
  first.clock.observePeerTime(newcomer.clock.timeMs - HOUR_MS)
  t.equal(first.aheadMs(), 0, 'an old time from a peer is ignored, because messages may be delayed')
})

t.test(
  'after all wall clocks are changed, members accept terms from before and after the change',
  async (t) => {
    for (const hours of [48, -48]) {
      const [old, restarted] = [termClock('a'), termClock('b', { wrongMs: hours * HOUR_MS })]
      old.set(hours * HOUR_MS)
      t.notOk(old.clock.isTooHigh(restarted.clock.next()))
      restarted.clock.observePeerTime(old.clock.timeMs)
      t.equal(
        restarted.clock.isTooHigh(old.clock.next()),
        hours < 0,
        'a restarted member judges terms by its own clock',
      )
    }
  },
)

t.test(
  'a term from before a restart is used only once other members would accept it',
  async (t) => {
    const past = termClock('a', { latestMs: START_MS, wrongMs: -100 * HOUR_MS })
    t.equal(past.aheadMs(), -78 * HOUR_MS + 1)
    past.set(0)
    t.equal(past.aheadMs(), 1)
    past.pass(10)
    t.equal(termMs(past.clock.mint()), START_MS + 1)
    t.equal(termMs(past.clock.mint()), START_MS + 2)
  },
)
