import { DeadlineTimer, type HasDeadline } from '../../lib/base/deadline-timer.js'
import { SteadyClock } from '../../lib/base/steady-clock.js'
import { minDetectableSuspendMs, systemRuntime } from '../../lib/runtime/system-runtime.js'
import { Backoff } from '../../lib/base/backoff.js'
import { CoalescingTimer } from '../../lib/runtime/coalescing-timer.js'
import { waitUntil } from '../../lib/runtime/waits.js'
import { adaptConsole } from '../../lib/runtime/logger.js'
import { Console } from 'node:console'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { EventEmitter, getEventListeners } from 'node:events'
import { IntegerMap } from '../../lib/base/integer-map.js'
import { CombinedAbortSignal, LazyAbortSignal, EventNotifier } from '../../lib/runtime/index.js'
import t from 'tap'

t.test('the system runtime provides integer time, epoch seconds and random numbers', async (t) => {
  const before = systemRuntime.now()
  t.ok(Number.isInteger(before))
  t.ok(systemRuntime.epochSeconds() > 0)
  t.not(systemRuntime.random(), systemRuntime.random())
})

t.test(
  'a coalescing timer runs its job once for many requests, and never after it is stopped',
  async (t) => {
    const due: (() => void)[] = []
    const runtime = {
      ...systemRuntime,
      after: (_ms: number, job: () => void) => (due.push(job), () => {}),
    }
    let done = 0
    const once = new CoalescingTimer(runtime, () => void done++)
    once.schedule(1)
    once.schedule(1)
    t.equal(due.length, 1)
    due.shift()?.()
    t.equal(done, 1)
    once.schedule(1)
    once.stop()
    due.shift()?.()
    once.schedule(1)
    t.same([done, due.length], [1, 0], 'a stopped timer drops pending and later requests')
  },
)

t.test('queued notifications are still delivered after one of them throws', async (t) => {
  const notifier = new EventNotifier(new EventEmitter(), {
    info: () => {},
    warn: () => {},
    error: () => {},
  })
  const told: string[] = []
  notifier.enqueue(() => {
    throw new Error('a bug')
  })
  notifier.enqueue(() => void told.push('next'))
  t.throws(() => notifier.flush(() => {}), { message: 'a bug' })
  t.ok(notifier.flush(() => {}))
  t.same(told, ['next'])
})

t.test('a deadline timer reports every operation that misses its deadline', async (t) => {
  let now = 0
  let timers: { readonly at: number; readonly fire: () => void }[] = []
  const runtime = {
    ...systemRuntime,
    now: () => now,
    after(ms: number, fire: () => void) {
      const timer = { at: now + ms, fire }
      timers.push(timer)
      return () => void (timers = timers.filter((other) => other !== timer))
    },
  }
  const underWay = new IntegerMap<HasDeadline>()
  const late: string[] = []
  const end = (number: number): void => {
    late.push(`${number} at ${now}`)
    underWay.delete(number)
    // The callback for one operation also finishes another operation.
    if (number === 2) underWay.delete(3)
  }
  const deadlines = new DeadlineTimer(runtime, underWay, end)
  const begin = (number: number, endsAt: number): void => {
    underWay.add(number, { endsAt })
    deadlines.watch(endsAt)
    t.equal(timers.length, 1)
  }
  begin(1, 100)
  begin(2, 50)
  begin(3, 50)
  begin(4, 70)
  underWay.delete(4)
  while (timers.length > 0) {
    const [next] = timers.splice(0)
    now = next.at
    next.fire()
  }
  t.same(late, ['2 at 50', '1 at 100'])
  begin(5, 200)
  deadlines.stop()
  t.same(timers, [])
})

t.test('a lazy signal that is first read after the abort is already aborted', async (t) => {
  const [early, other] = [new LazyAbortSignal(), new LazyAbortSignal()]
  early.abort('the first reason')
  early.abort('another one')
  t.equal(early.signal.reason, 'the first reason')
  const either = new CombinedAbortSignal(other, new LazyAbortSignal())
  t.equal(either.signal.aborted, false)
  other.abort('why')
  t.equal(either.signal.reason, 'why')
  t.equal(new CombinedAbortSignal(new LazyAbortSignal(), other).signal.reason, 'why')
  const lasting = new LazyAbortSignal()
  const listeners = (): number => getEventListeners(lasting.signal, 'abort').length
  const ended = new CombinedAbortSignal(lasting, new LazyAbortSignal())
  ended.stop()
  t.same([ended.signal.aborted, listeners()], [false, 1])
  ended.stop()
  t.equal(listeners(), 0, 'no abort listener remains')
})

t.test(
  'the clock advances while the machine is suspended, but not when the wall clock is set',
  async (t) => {
    let [monotonic, wall, uptime] = [100, 5_000, 90_000]
    const clocks = { monotonic: () => monotonic, wall: () => wall, uptime: () => uptime }
    t.same(['linux', 'darwin'].map(minDetectableSuspendMs), [100, 1_000])
    const clock = new SteadyClock(clocks, 100)
    const pass = (ms: number, isSuspended = false): number => {
      if (!isSuspended) monotonic += ms
      wall += ms
      uptime += ms
      return clock.now()
    }
    t.equal(clock.now(), 100)
    t.equal(pass(50), 150)
    wall += 3_000
    t.equal(pass(50), 200, 'setting the wall clock ahead has no effect')
    wall -= 9_000
    t.equal(pass(50), 250, 'setting the wall clock back has no effect')
    t.equal(pass(8_000, true), 8_250, 'a suspension of eight seconds is counted')
    t.equal(pass(10), 8_260)
    wall += 3_000
    t.equal(pass(10), 8_270)
    t.equal(pass(2_000, true), 10_270, 'a second suspension is counted')
    t.equal(pass(101, true), 10_371, 'a short suspension is counted')
    wall -= 3_600_000
    t.equal(
      pass(5_000, true),
      15_371,
      'a suspension is counted even if the wall clock was set back meanwhile',
    )
  },
)

t.test(
  'a backoff doubles its delay up to the maximum, and starts over after a reset',
  async (t) => {
    const backoff = new Backoff(100, 500)
    t.same(
      Array.from({ length: 5 }, () => backoff.next()),
      [100, 200, 400, 500, 500],
    )
    backoff.reset()
    t.equal(backoff.next(), 100)
  },
)

t.test('waitUntil polls until the condition holds or the timeout expires', async (t) => {
  let now = 0
  const runtime = {
    ...systemRuntime,
    now: () => now,
    after(ms: number, fire: () => void) {
      now += ms
      fire()
      return () => {}
    },
  }
  t.same([await waitUntil(runtime, () => true, { intervalMs: 10 }), now], [true, 0])
  t.same([await waitUntil(runtime, () => now > 25, { intervalMs: 10 }), now], [true, 30])
  const limits = { intervalMs: 10, timeoutMs: 20 }
  t.same([await waitUntil(runtime, () => false, limits), now], [false, 50])
  t.same([await waitUntil(runtime, () => now === 70, limits), now], [true, 70])
})

t.test(
  'a console prints only the message of a log entry, on the stream of its level',
  async (t) => {
    const [stdout, stderr] = [new PassThrough(), new PassThrough()]
    const logger = adaptConsole(new Console(stdout, stderr))
    for (const level of ['debug', 'info', 'warn', 'error'] as const)
      logger[level]?.({ event: 'test' }, level)
    t.same([await text(stdout.end()), await text(stderr.end())], ['debug\ninfo\n', 'warn\nerror\n'])
  },
)
