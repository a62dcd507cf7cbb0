import t, { type Test } from 'tap'
import { AudienceLog, missCheckOf } from '../../../lib/adapters/socket-io/audience-log.js'

/** Returns an empty log, and the clock that it reads during a test. */
function setUp(t: Test) {
  const clock = { now: 1_000 }
  t.capture(performance, 'now', () => clock.now)
  return { clock, log: new AudienceLog() }
}

t.test('events in the same instant have different positions', async (t) => {
  const { clock, log } = setUp(t)
  t.equal(log.advance(), 1_000)
  t.ok(log.advance() > 1_000)
  clock.now = 2_000
  t.same([log.advance(), log.position], [2_000, 2_000])
})

t.test('a gap contains only the events after its position', async (t) => {
  const { log } = setUp(t)
  log.record({ nsp: '/', rooms: ['before'] })
  const { position } = log
  t.equal(log.gapAfter(position), undefined)
  log.record({ nsp: '/', rooms: ['after'] })
  const hasMissed = missCheckOf(log.gapAfter(position))
  t.same([hasMissed('/', ['before'], 500), hasMissed('/', ['after'], 500)], [false, true])
})

t.test('a client has missed an event only if it was connected and in a target room', async (t) => {
  const { clock, log } = setUp(t)
  log.record({ nsp: '/chat', rooms: ['tea', 7] })
  clock.now += 300
  const hasMissed = missCheckOf(log.gapAfter(0))
  t.ok(hasMissed('/chat', new Set(['coffee', 'tea']), 300))
  t.ok(hasMissed('/chat', [7], 300))
  t.notOk(hasMissed('/chat', ['tea'], 299), 'the client connected after the event')
  t.notOk(hasMissed('/chat', ['coffee'], 300), 'another room')
  t.notOk(hasMissed('/news', ['tea'], 300), 'another namespace')
})

t.test('an event without rooms concerns every client of its namespace', async (t) => {
  const { log } = setUp(t)
  log.record({ nsp: '/chat', rooms: [] })
  const hasMissed = missCheckOf(log.gapAfter(0))
  t.same([hasMissed('/chat', [], 0), hasMissed('/news', [], 0)], [true, false])
})

t.test('an event with an unknown audience concerns every client that was connected', async (t) => {
  const { clock, log } = setUp(t)
  const unknownAt = log.advance()
  clock.now += 300
  const gap = log.gapAfter(0, unknownAt)
  t.strictSame(gap, { ages: [], anyAgeMs: 300 })
  const hasMissed = missCheckOf(gap)
  t.same([hasMissed('/news', [], 300), hasMissed('/news', [], 299)], [true, false])
  t.equal(log.gapAfter(unknownAt, unknownAt), undefined)
})

t.test('a client that has received an older event needs the missed events too', async (t) => {
  const log = new AudienceLog()
  log.record({ nsp: '/', rooms: ['lobby'] })
  const gap = { ages: log.gapAfter(0).ages.map(([bucket]) => [bucket, 400] as const) }
  t.equal(missCheckOf(gap, 5_000)('/', ['lobby'], 10), false)
  t.equal(missCheckOf(gap, 10)('/', ['lobby'], 10), true)
  t.equal(missCheckOf(gap, 10)('/', ['kitchen'], 10), false)
})
