import t from 'tap'
import {
  type BackgroundWork,
  BackgroundScheduler,
} from '../../../../lib/cluster/rings/driver/background-work.js'

/** A scheduler on a clock that advances only through jobs and timers. */
function setUp(queueCount: number) {
  let now = 10_000
  const timers: { at: number; callback: () => void }[] = []
  const after = (ms: number, callback: () => void) => {
    timers.push({ at: now + ms, callback })
    return () => {}
  }
  const runtime = { now: () => now, soon: (callback: () => void) => void after(0, callback), after }
  const scheduler = new BackgroundScheduler(runtime)
  const queues = Array.from({ length: queueCount }, () => scheduler.createQueue())
  const ran: unknown[] = []
  const job = (name: unknown, ms: number) => () => {
    ran.push(name)
    now += ms
  }
  /** Runs the earliest timer, and returns how long it has blocked the event loop. */
  const turn = (): number => {
    const [{ at, callback }] = timers.sort((a, b) => a.at - b.at).splice(0, 1)
    const startedAt = (now = Math.max(now, at))
    callback()
    return now - startedAt
  }
  const finish = (): number[] => {
    const turns = []
    while (timers.length > 0) turns.push(turn())
    return turns
  }
  const makeBusy = (queue: BackgroundWork) => Array.from({ length: 8 }, () => queue.noteUse())
  return {
    queues,
    ran,
    job,
    turn,
    finish,
    makeBusy,
    now: () => now,
    pass: (ms: number) => (now += ms),
  }
}

t.test('the jobs of a single ring never wait', async (t) => {
  const { queues, ran, job } = setUp(1)
  for (const name of 'abc') queues[0].run(job(name, 50))
  t.same(ran, [...'abc'])
})

t.test('idle rings take turns in short slices, and each keeps its order', async (t) => {
  const { queues, ran, job, finish, now } = setUp(2)
  const startedAt = now()
  queues[0].run(job('first', 5))
  for (const name of ['a1', 'a2', 'a3']) queues[0].run(job(name, 1))
  for (const name of ['b1', 'b2']) queues[1].run(job(name, 1))
  t.same(ran, ['first'])
  t.ok(Math.max(...finish()) <= 4)
  t.same(ran, ['first', 'a1', 'b1', 'a2', 'b2', 'a3'])
  t.equal(now() - startedAt, 10, 'nothing pauses while no ring is busy')
})

t.test('idle rings leave most of the time to a busy ring, whose jobs never wait', async (t) => {
  const { queues, ran, job, finish, makeBusy, now, pass } = setUp(25)
  makeBusy(queues[0])
  const startedAt = now()
  for (const queue of queues.slice(1)) queue.run(job('idle', 4))
  queues[0].run(job('busy', 0))
  t.same(ran, ['idle', 'busy'])
  t.ok(Math.max(...finish()) <= 4)
  t.equal(ran.length, 25)
  const share = (24 * 4) / (now() - startedAt)
  t.ok(share > 0.2 && share < 0.3, `the idle rings used ${share} of the time`)
  pass(1_000)
  queues[1].run(job('idle', 4))
  queues[0].run(job('no longer busy', 0))
  t.equal(ran.at(-1), 'idle')
})

t.test('one use runs the waiting jobs of a ring, but not from within the caller', async (t) => {
  const { queues, ran, job, turn, makeBusy } = setUp(3)
  makeBusy(queues[0])
  for (const name of ['a', 'b']) queues[1].run(job(name, 10))
  for (const name of ['c', 'd']) queues[2].run(job(name, 1))
  queues[2].noteUse()
  queues[2].run(job('e', 1))
  t.same(ran, ['a'])
  for (let turns = 0; turns < 3; turns++) turn()
  t.same(ran, [...'acde'])
})

t.test('many rings that are used at once yield to I/O, and the most used runs first', async (t) => {
  const { queues, ran, job, finish, makeBusy, now } = setUp(11)
  makeBusy(queues[10])
  const startedAt = now()
  queues[0].run(job('first', 3))
  for (const queue of [...queues, queues[7]]) queue.noteUse()
  queues.slice(0, 10).forEach((queue, index) => queue.run(job(index, 1)))
  t.same(ran, ['first', 0], 'the slice is used up')
  t.ok(Math.max(...finish()) <= 4)
  t.same(ran, ['first', 0, 7, 1, 2, 3, 4, 5, 6, 8, 9])
  t.ok(now() - startedAt < 20, 'the rings are not limited to the share of idle rings')
})

t.test('a slice grows with the other work, so that idle rings are not starved', async (t) => {
  const { queues, job, turn, pass } = setUp(2)
  for (let i = 0; i < 200; i++) queues[1].run(job('idle', 1))
  pass(100)
  t.ok(turn() >= 24)
  pass(1_000)
  t.equal(turn(), 40)
})

t.test('the timers of an idle ring are slowed down only after jobs have had to wait', async (t) => {
  const { queues, ran, job, finish, makeBusy, now, pass } = setUp(2)
  const delayOf = (queue: BackgroundWork): number => {
    const startedAt = now()
    queue.after(100, job('timer', 0))
    finish()
    return now() - startedAt
  }
  t.equal(delayOf(queues[1]), 100)
  for (const name of 'ab') queues[1].run(job(name, 10))
  finish()
  makeBusy(queues[0])
  t.same([delayOf(queues[0]), delayOf(queues[1])], [100, 500])
  pass(1_000)
  t.equal(delayOf(queues[1]), 100)
  ran.length = 0
  queues[1].after(100, job('cancelled', 0))()
  finish()
  t.same(ran, [], 'a timer that has already fired can still be cancelled')
})

t.test('a flood of messages cannot queue more than 256 jobs', async (t) => {
  const { queues, ran, job } = setUp(2)
  for (let i = 0; i < 1_000; i++) queues[1].run(job(i, 5))
  t.same(ran, [...Array(1_000 - 256).keys()])
})

t.test('a job that throws does not stop the other jobs', async (t) => {
  const { queues, ran, job, turn, finish } = setUp(2)
  queues[0].run(job('a', 10))
  queues[0].run(() => JSON.parse('{'))
  queues[0].run(job('b', 1))
  t.throws(turn)
  finish()
  t.same(ran, ['a', 'b'])
})
