import t from 'tap'
import { ChannelPool } from '../../../lib/cluster/messages/channel-pool.js'
import { KIND } from '../../../lib/cluster/messages/rpc-channel.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { encodeStream } from '../../../lib/wire/stream-codec.js'
import { HandStream, turns } from '../../support/hand-stream.js'

const [TIMEOUT_MS, WORK_MS] = [300, 600]
const REQUEST = { kind: KIND.request, topic: 't', body: Buffer.of(), timeoutMs: TIMEOUT_MS }

/** Returns a pool whose peer never responds to a call, on an event loop that the test runs. */
function setUp(t) {
  const loop = { now: 0, timers: new Set(), immediates: [] }
  const runtime = {
    ...systemRuntime,
    now: () => loop.now,
    soon: (run) => void loop.immediates.push(run),
    after(ms, run) {
      const timer = { at: loop.now + ms, run }
      loop.timers.add(timer)
      return () => loop.timers.delete(timer)
    },
  }
  const stream = new HandStream()
  const channels = new ChannelPool({
    id: 'a',
    label: 1,
    runtime,
    instance: () => undefined,
    services: { multiplexers: new Set(), flush: { job: () => () => {} } },
    dialer: { connect: (_to, greet) => greet(stream).then(() => stream) },
  })
  t.teardown(() => channels.stop())
  const phases = {
    timers() {
      for (const timer of loop.timers)
        if (timer.at <= loop.now && loop.timers.delete(timer)) timer.run()
    },
    immediates: () => loop.immediates.splice(0).forEach((run) => run()),
    handshake: () => stream.give(encodeStream({ channelOpened: { refusal: '' } })),
  }
  async function run(...names) {
    for (const name of names) {
      phases[name]()
      for (let i = 0; i < 5; i++) await turns()
    }
  }
  /** Sends a call, works, and runs the given phases first. Returns how and when the call fails. */
  async function failureAfterWork(...firstPhases) {
    let failure
    channels.call('b', REQUEST).catch(({ code }) => (failure = [code, loop.now]))
    await turns()
    loop.now += WORK_MS
    await run(...firstPhases)
    for (; loop.now < 5_000; loop.now += 100) await run('timers', 'immediates')
    return failure
  }
  return { channels, run, failureAfterWork }
}

for (const phase of ['timers', 'immediates']) {
  t.test(`a timeout starts after the caller's work, if ${phase} run next`, async (t) => {
    const { channels, run, failureAfterWork } = setUp(t)
    void channels.probe('b')
    await run('handshake')
    t.same(await failureAfterWork(phase), ['DEADLINE', WORK_MS + TIMEOUT_MS])
  })

  t.test(`the wait for a connection starts after that work, if ${phase} run next`, async (t) => {
    t.same(await setUp(t).failureAfterWork(phase), ['UNREACHABLE', WORK_MS + TIMEOUT_MS])
    const failure = await setUp(t).failureAfterWork('handshake', phase)
    t.same(failure, ['DEADLINE', WORK_MS + TIMEOUT_MS])
  })
}
