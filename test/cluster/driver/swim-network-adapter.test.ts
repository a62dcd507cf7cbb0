import { gyre } from '#proto/gyre'
import { type Endpoint, parseEndpoint } from '../../../lib/base/endpoint.js'
import { GyreError } from '../../../lib/base/error.js'
import { SwimNetworkAdapter } from '../../../lib/cluster/driver/swim-network-adapter.js'
import { sayGoodbye } from '../../../lib/cluster/shutdown-coordinator.js'
import { PROFILES } from '../../../lib/membership/core/index.js'
import type { Runtime } from '../../../lib/runtime/runtime.js'
import { noFailures, type Receiver, type Transport } from '../../../lib/network/transport/index.js'
import { alive, endpointOfName, packet } from '../../membership/core/rig.js'
import t from 'tap'

/** A runtime whose clock and timers the test advances manually. */
class HandRuntime implements Runtime {
  readonly wallMs = (): number => 0

  time = 1_000
  timers: { at: number; callback: () => void }[] = []
  queue: (() => void)[] = []

  now(): number {
    return this.time
  }

  epochSeconds(): number {
    return 100
  }

  random(): number {
    return 7
  }

  after(ms: number, callback: () => void): () => void {
    const timer = { at: this.time + ms, callback }
    this.timers.push(timer)
    return () => void (this.timers = this.timers.filter((one) => one !== timer))
  }

  soon(callback: () => void): void {
    this.queue.push(callback)
  }

  /** Fires the timers that are due. As in Node.js, timers run before pending I/O is read. */
  fire(): void {
    const due = this.timers.filter(({ at }) => at <= this.time)
    this.timers = this.timers.filter(({ at }) => at > this.time)
    for (const { callback } of due) callback()
  }

  drain(): void {
    for (const callback of this.queue.splice(0)) callback()
  }
}

function setUp() {
  const runtime = new HandRuntime()
  const sent: gyre.Packet[] = []
  const connects: Endpoint[] = []
  let receiver: Receiver | undefined
  const transport: Transport = {
    endpoint: endpointOfName('a'),
    start: (to) => void (receiver = to),
    send: (_to, bytes, length) => void sent.push(gyre.Packet.decode(bytes.slice(0, length))),
    connect: (to) => {
      connects.push(to)
      return Promise.reject(new Error('no streams here'))
    },
    close: () => Promise.resolve(),
    failures: noFailures(),
  }
  const changes: string[] = []
  const driver: SwimNetworkAdapter = new SwimNetworkAdapter(
    { transport, runtime },
    {
      protocol: { ...PROFILES.lan, watches: 0 },
      cluster: 'test',
      id: 'a',
      endpoint: endpointOfName('a'),
      meta: new Uint8Array(0),
      seed: [runtime.random(), runtime.random()],
      past: { incarnation: 0, genesis: 0 },
      identity: undefined,
    },
  )
  driver.listen({
    changed: (slot, from, to) => void changes.push(`${driver.node.table.id(slot)} ${from}→${to}`),
    superseded: () => {},
    closed: () => {},
    hasEnded: () => false,
    exited: () => {},
    disconnected: () => {},
    settled: () => {},
    failed: (error) => t.fail(String(error)) as never,
    message: () => {},
    channel: () => Promise.resolve(),
    fromStandby: () => undefined,
    path: () => Promise.resolve(false),
    statusAsJson: async () => new Uint8Array(0),
    explain: () => t.fail('no operator request is expected') as never,
    keyChange: () => Promise.resolve(''),
  })
  driver.loop.input((now) => driver.node.start(now))
  const receive = (from: string, body: gyre.Packet.$Properties): void => {
    receiver?.datagram(endpointOfName(from), packet(from, body))
  }
  return { runtime, driver, sent, connects, changes, receive }
}

t.test('the driver keeps one timer, and an earlier deadline replaces a later one', async (t) => {
  const { runtime, receive } = setUp()
  runtime.drain()
  t.equal(runtime.timers.length, 1)
  receive('b', { updates: [alive('b', 5)] })
  t.equal(runtime.timers.length, 0, 'an update is gossiped on the next turn, without a timer')
  t.equal(runtime.queue.length, 1)
  runtime.drain()
  t.equal(runtime.timers.length, 1)
})

t.test('an input that returns no deadline leaves the timer unchanged', async (t) => {
  const { runtime, driver } = setUp()
  runtime.drain()
  const timers = [...runtime.timers]
  driver.loop.input(() => Infinity)
  t.same(runtime.timers, timers)
  t.equal(timers.length, 1)
})

t.test('a late tick runs after pending datagrams have been read', async (t) => {
  const { runtime, driver, receive, sent } = setUp()
  receive('b', { updates: [alive('b', 5)] })
  runtime.drain()
  while (!sent.some(({ ping }) => ping)) {
    runtime.time += 1
    runtime.fire()
    runtime.drain()
  }
  const ping = sent.find((one) => one.ping)?.ping
  // The process stalls for ten seconds, and the ack arrives during the stall.
  runtime.time += 10_000
  runtime.fire()
  receive('b', { ack: { sequence: ping?.sequence } })
  t.equal(driver.node.counters.lateTicks, 0, 'the late tick has not run yet')
  runtime.drain()
  t.equal(driver.node.counters.lateTicks, 1)
  t.equal(driver.node.counters.probesFailed, 0)
})

t.test('the wall clock is read again periodically', async (t) => {
  const { runtime, driver, receive } = setUp()
  let seconds = 100
  runtime.epochSeconds = () => seconds
  receive('b', { updates: [alive('c', 200_000)] })
  t.equal(driver.node.liveCount, 1)
  seconds = 200_000
  for (let i = 0; i < 130; i++) {
    runtime.time += 1_000
    runtime.fire()
    runtime.drain()
  }
  receive('b', { updates: [alive('c', 200_000)] })
  t.equal(driver.node.liveCount, 2)
})

t.test('a deferred tick is skipped if an input has rescheduled it', async (t) => {
  for (const isOvertaken of [false, true]) {
    const { runtime, receive, driver, sent } = setUp()
    receive('b', { updates: [alive('b', 5)] })
    runtime.drain()
    runtime.time = runtime.timers[0].at + 5
    runtime.fire()
    const before = sent.length
    if (isOvertaken) driver.loop.input((now) => now + 1_000)
    runtime.drain()
    t.equal(sent.length > before, !isOvertaken)
  }
})

t.test('a punctual tick runs immediately, and a late tick is deferred', async (t) => {
  for (const [lateMs, queued] of [
    [2, 0],
    [3, 1],
  ]) {
    const { runtime, receive } = setUp()
    receive('b', { updates: [alive('b', 5)] })
    runtime.drain()
    runtime.time = runtime.timers[0].at + lateMs
    runtime.fire()
    t.equal(runtime.queue.length, queued, `${lateMs} ms late`)
  }
})

t.test('a sync fails if its connection fails, and a stopped driver ignores input', async (t) => {
  const { driver } = setUp()
  t.equal(await driver.syncWith(parseEndpoint('10.0.0.9:1'), true), 'failed')
  driver.stop()
  driver.loop.input(() => t.fail('a stopped driver has accepted input') as unknown as number)
})

t.test('a stopped member sends no leave announcement', async (t) => {
  const { runtime, driver, sent } = setUp()
  driver.node.stop()
  const before = sent.length
  await sayGoodbye(driver.loop, runtime, PROFILES.lan, { over: false })
  t.equal(sent.length, before)
})

t.test(
  'a GyreError from an input is thrown to the caller and does not stop the loop',
  async (t) => {
    const { driver } = setUp()
    const refuse = (): number => {
      throw new GyreError('META_TOO_OFTEN', 'not now')
    }
    t.throws(() => driver.loop.input(refuse), { code: 'META_TOO_OFTEN' })
    t.notOk(driver.loop.stopped)
  },
)
