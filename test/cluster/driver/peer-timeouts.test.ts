import t from 'tap'
import { MAX_TURNS, PeerTimeouts } from '../../../lib/cluster/driver/peer-timeouts.js'
import { ChannelPool } from '../../../lib/cluster/messages/channel-pool.js'
import { silenceOf } from '../../../lib/cluster/messages/peer-silence.js'
import { KIND, RpcChannel } from '../../../lib/cluster/messages/rpc-channel.js'
import { labelOf, parseEndpoint } from '../../../lib/membership/core/index.js'
import { PingResponder } from '../../../lib/membership/heartbeat/ping-responder.js'
import { withChecksum, withoutChecksum } from '../../../lib/network/transport/internal.js'
import { encodeStream } from '../../../lib/wire/index.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { HandStream, turns } from '../../support/hand-stream.js'

const PEER = parseEndpoint('10.0.0.2:7946')
const NO_BYTES = new Uint8Array(0)

/** Connects the timeouts to a virtual clock, and to the heartbeat thread of one peer. */
function setUp(cluster = 'shop') {
  const pending = new Set<{ at: number; fire: () => void }>()
  const state = { now: 0, blockedMs: 0, queries: 0, rings: [{ hanging: false }] }
  const after = (ms: number, fire: () => void) => {
    const timer = { at: state.now + ms, fire }
    pending.add(timer)
    return () => void pending.delete(timer)
  }
  const soon = (fire: () => void) => void after(0, fire)
  const runtime = { ...systemRuntime, now: () => state.now, after, soon }
  const identity = { id: 'b', label: 7, cluster, keys: [], isMixed: false }
  const thread = new PingResponder(identity, systemRuntime)
  const send = (_to: unknown, bytes: Uint8Array): void => {
    state.queries++
    const query = withChecksum(bytes)
    const response = state.blockedMs > 0 && thread.respondTo(query, undefined, state.blockedMs)
    if (response) after(1, () => timeouts.accept(withoutChecksum(response)!))
  }
  const deps = { label: labelOf('shop'), runtime, transport: { send }, isReal: true }
  const timeouts = new PeerTimeouts(deps)
  const advance = async (ms: number): Promise<void> => {
    for (const end = state.now + ms; ;) {
      await turns()
      const [first] = [...pending].sort((one, other) => one.at - other.at)
      state.now = Math.max(state.now, Math.min(end, first?.at ?? end))
      if (first === undefined || first.at > end) return
      pending.delete(first)
      first.fire()
    }
  }
  const stream = new HandStream()
  const timeoutAt = async (limitMs: number): Promise<number | undefined> => {
    let at: number | undefined
    void timeouts.receive(stream, 5_000, () => [PEER]).then(() => (at = state.now))
    await advance(limitMs)
    return at
  }
  const roster = { endpointOf: () => PEER, get: () => state, hostsNothing: () => false }
  const silence = silenceOf('b', timeouts, roster as never)
  const channel = () => new RpcChannel(stream, timeouts.runtime, 'b', undefined, undefined, silence)
  return { state, timeouts, stream, silence, channel, after, advance, timeoutAt }
}

t.test('a peer whose heartbeat thread does not respond gets the usual time', async (t) => {
  const { state, timeoutAt } = setUp()
  t.equal(await timeoutAt(60_000), 5_000)
  t.equal(state.queries, 4)
})

t.test('a reported block counts only for the periods that include it', async (t) => {
  const { state, timeouts, advance } = setUp()
  state.blockedMs = 8_000
  t.notOk(timeouts.wasBlockedSince(PEER, 0), 'the first call sends the query')
  state.blockedMs = 0
  for (let query = 0; query < 5; query++) {
    await advance(1_000)
    t.same(
      [0, 500].map((time) => timeouts.wasBlockedSince(PEER, time)),
      [true, false],
    )
  }
})

t.test('a blocked member of another cluster gets the usual time', async (t) => {
  const { state, timeoutAt } = setUp('other')
  state.blockedMs = 8_000
  t.equal(await timeoutAt(60_000), 5_000)
})

t.test('a blocked peer gets time until its heartbeat thread stops responding', async (t) => {
  const { state, after, timeoutAt } = setUp()
  state.blockedMs = 8_000
  after(100_200, () => (state.blockedMs = 0))
  t.equal(await timeoutAt(200_000), 102_000)
})

t.test('a broken connection to a peer with short blocks still times out', async (t) => {
  const { state, timeoutAt } = setUp()
  state.blockedMs = 125
  t.equal(await timeoutAt(60_000), 5_000 + MAX_TURNS * 125)
})

t.test('a reply that has arrived during a local block is read before its deadline', async (t) => {
  const { state, stream, channel, after, advance } = setUp()
  const open = channel()
  void open.run()
  const call = { kind: KIND.request, topic: 't', body: NO_BYTES, signal: undefined }
  const reply = (id: number): void => {
    stream.give(encodeStream({ reply: { id, failure: '', reason: '', body: NO_BYTES } }))
  }
  const calls = Promise.all([100, 600].map((timeoutMs) => open.call({ ...call, timeoutMs })))
  // The first poll finds one reply, and the second reply arrives during the next block.
  after(100, () => (reply(1), (state.now += 700)))
  await advance(100)
  reply(2)
  await t.resolves(calls)
  open.close()
})

for (const blockedMs of [0, 2_000]) {
  t.test(`a channel to a peer with blocks of ${blockedMs} ms is judged accordingly`, async (t) => {
    const { state, stream, channel, advance } = setUp()
    state.blockedMs = blockedMs
    const open = channel()
    void open.run()
    await advance(10)
    const ping = open.ping()
    await advance(8_500)
    t.equal(open.isSilent, blockedMs === 0)
    stream.give(encodeStream({ reply: { id: 1, failure: '', reason: '', body: NO_BYTES } }))
    await advance(1_000)
    t.equal(await ping, blockedMs > 0)
    open.close()
  })
}

t.test('links stop waiting for a blocked peer that has given up its slots', async (t) => {
  const { state, silence, advance } = setUp()
  state.blockedMs = 4_000
  t.notOk(silence.excusesLinks(0), 'the peer has not been queried yet')
  await advance(10)
  t.ok(silence.excusesLinks(1_000))
  for (state.rings of [[{ hanging: true }], []]) {
    t.same([silence.excusesChannel(1_000), silence.excusesLinks(1_000)], [true, false])
  }
})

t.test('a link waits for the handshake with a blocked peer that has kept its slots', async (t) => {
  const { state, timeouts, stream, silence, advance } = setUp()
  state.blockedMs = 8_000
  const channels = new ChannelPool({
    id: 'a',
    label: 1,
    runtime: timeouts.runtime,
    instance: () => undefined,
    services: undefined as never,
    silenceOf: () => silence,
    dialer: { connect: (_to, greet) => greet(stream).then(() => stream) },
  })
  const endings: string[] = []
  const link = { peer: 'b', topic: 't', finish: (why: string) => void endings.push(why) }
  channels.openLink(link as never, () => false)
  await advance(24_000)
  t.same(endings, [])
  state.rings = [{ hanging: true }]
  await advance(2_000)
  t.same(endings, ['unreachable'])
  channels.stop()
})
