import t from 'tap'
import { ReplyReserve } from '../../../lib/base/load/reply-reserve.js'
import { CallBacklog } from '../../../lib/cluster/messages/call-backlog.js'
import { OverloadReporter } from '../../../lib/cluster/messages/overload-reporter.js'

/** An event loop whose clock only handlers and timers advance. */
function rig() {
  const loop = { now: 0, isStalled: false, callbacks: [], started: [], refused: [] }
  const runtime = {
    now: () => loop.now,
    soon: (callback) => void loop.callbacks.push(callback),
    after: (ms, callback) => void loop.callbacks.push(() => ((loop.now += ms), callback())),
  }
  const backlog = new CallBacklog(runtime, () => loop.isStalled)
  const adapters = { addStatus: (report) => void (loop.report = report) }
  const load = new OverloadReporter({ runtime, backlog, adapters }).add('the handler')
  function call(name, costMs, { lane = 'a', timeoutMs = 5_000 } = {}) {
    const caller = { name, endsAt: loop.now + timeoutMs, isAborted: false }
    const finish = (mayStart) => {
      loop[mayStart ? 'started' : 'refused'].push({ name, leftMs: caller.endsAt - loop.now })
      if (mayStart) loop.now += costMs
    }
    if (load.mustWait(lane, loop.now)) void load.wait(lane, caller, loop.now).then(finish)
    else finish(true)
    return caller
  }
  async function turn() {
    for (const callback of loop.callbacks.splice(0)) await callback()
  }
  async function drain() {
    while (loop.callbacks.length > 0) await turn()
  }
  return { loop, call, turn, drain, names: () => loop.started.map(({ name }) => name) }
}
const range = (length) => Array.from({ length }, (_, index) => index)

t.test('quick calls never wait, and cost one callback for each slice', async (t) => {
  const { loop, call, names, drain } = rig()
  for (const round of range(3)) {
    for (const index of range(100)) call(index, 0)
    t.equal(names().length, 100 * (round + 1))
    t.equal(loop.callbacks.length, 1)
    await drain()
    loop.now += 1_000
  }
})

t.test('a burst that fits into its timeout runs in order, between reads', async (t) => {
  const { loop, call, names, turn } = rig()
  for (const index of range(1_000)) call(index, 4)
  let longestMs = 0
  while (loop.callbacks.length > 0) {
    const before = loop.now
    await turn()
    longestMs = Math.max(longestMs, loop.now - before)
  }
  t.same(names(), range(1_000))
  t.equal(longestMs, 4)
})

t.test(
  'a stream that yields after each slow call still moves its calls into the backlog',
  async (t) => {
    const { call, names, turn } = rig()
    call('first', 10)
    await turn()
    call('second', 10)
    t.same(names(), ['first'])
  },
)

t.test('a turn grows with the waiting lanes and with other work, up to a limit', async (t) => {
  for (const [lanes, otherMs, expectedMs] of [
    [8, 0, 32],
    [2, 80, 40],
    [100, 0, 100],
  ]) {
    const { loop, call, turn } = rig()
    for (const index of range(1_000)) call(index, 1, { lane: `${index % lanes}` })
    await turn()
    const before = (loop.now += otherMs)
    await turn()
    t.equal(loop.now - before, expectedMs)
  }
})

t.test('the excess of a burst is refused before its deadline', async (t) => {
  const { loop, call, drain } = rig()
  for (const index of range(1_000)) call(index, 10)
  await drain()
  t.ok(loop.started.length > 470 && loop.refused.length > 500)
  t.ok([...loop.started, ...loop.refused].every(({ leftMs }) => leftMs >= 140))
})

t.test('a lasting overload limits the wait to half of the timeout, and is reported', async (t) => {
  const { loop, call, turn } = rig()
  for (let sent = 0; loop.now < 15_000; await turn()) {
    while (sent <= loop.now / 10) call(sent++, 50)
  }
  t.ok(loop.started.length >= 300)
  t.ok(loop.started.slice(-50).every(({ leftMs }) => leftMs >= 2_500))
  t.match(loop.report().problems, [
    { message: 'the handler is overloaded, and its calls wait for the CPU' },
  ])
})

t.test('a call that arrives 2 s after a short burst is not refused', async (t) => {
  const { loop, call, turn, drain, names } = rig()
  for (const index of range(1_000)) call(index, 10)
  while (loop.now < 3_000) await turn()
  call('new', 10)
  await drain()
  t.equal(names().at(-1), 'new')
})

t.test('late calls with a short timeout do not shorten the wait of other calls', async (t) => {
  const reserve = new ReplyReserve()
  for (const step of range(20)) t.ok(reserve.isLate(300 * step, 10, 100))
  t.notOk(reserve.isLate(5_700, 250, 5_000))
})

t.test('late calls with a short timeout do not prolong the limit for other calls', async (t) => {
  for (const [timeoutMs, isProlonged] of [
    [1_000, false],
    [2_000, true],
  ] as const) {
    const reserve = new ReplyReserve()
    reserve.raise(0, 5_000)
    reserve.raise(2_400, timeoutMs)
    t.equal(reserve.isLate(2_600, 1_000, 5_000), isProlonged, `a timeout of ${timeoutMs} ms`)
  }
})

t.test('after an overload, regular batches that fit into their timeout succeed', async (t) => {
  const { loop, call, drain } = rig()
  const batch = async (size) => {
    for (const index of range(size)) call(index, 10, { timeoutMs: 1_000 })
    await drain()
    loop.now += 300
    return loop.refused.splice(0).length
  }
  t.ok((await batch(200)) > 0)
  t.same([await batch(70), await batch(70)], [0, 0])
})

t.test('a cancellation that follows a stall overtakes its call', async (t) => {
  const { loop, call, names, turn, drain } = rig()
  loop.isStalled = true
  const [expired] = [call('expired', 0), call('awaited', 0)]
  await turn()
  expired.isAborted = true
  await drain()
  t.same(names(), ['awaited'])
})

t.test('the lanes take turns, and a caller that reads no replies delays only itself', async (t) => {
  const { call, names, turn, drain } = rig()
  let isFull = true
  const deaf = { taken: () => (isFull ? Promise.resolve() : undefined) }
  for (const name of ['a1', 'a2', 'a3', 'a4']) call(name, 10)
  call('deaf', 10, { lane: deaf })
  call('b1', 10, { lane: 'b' })
  for (const _ of range(10)) await turn()
  t.same(names(), ['a1', 'a2', 'b1', 'a3', 'a4'])
  isFull = false
  await drain()
  t.equal(names().at(-1), 'deaf')
})

t.test('a long lane refuses further calls only once its first call is late', async (t) => {
  const { loop, call } = rig()
  for (const index of range(3_000)) call(index, 5)
  loop.now += 1_000
  call('extra', 5)
  await undefined
  t.match(loop.refused, { length: 1, 0: { name: 'extra' } })
})
