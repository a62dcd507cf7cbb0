import t from 'tap'
import {
  TcpExchangeManager,
  KeyChangeInitiator,
  SyncInitiator,
} from '../../../lib/membership/conversations/index.js'
import type {
  ChangeKeys,
  Conversation,
  Dialer,
  KeyChange,
  Connection,
  Initiator,
  StreamMessage,
} from '../../../lib/membership/conversations/index.js'
import { EVIDENCE, PROFILES, type Endpoint } from '../../../lib/membership/core/index.js'
import { dead, endpointOfName, nameOf, Rig } from '../core/rig.js'

/** A fake connection whose remote end is controlled by the test. */
class HandLine implements Connection {
  said: StreamMessage[] = []
  closed = false

  send(message: StreamMessage): void {
    this.said.push(message)
  }

  close(): void {
    this.closed = true
  }

  /** Returns the types of the messages that were sent since the last call. */
  take(): string[] {
    return this.said.splice(0).flatMap((message) => Object.keys(message))
  }
}

/**
 * A fake dialer that records connection attempts, so that the test can decide how each one ends.
 */
class HandDialer implements Dialer {
  readonly dialled: { to: string; opener: Initiator; line: HandLine }[] = []

  dial(to: Endpoint, opener: Initiator): void {
    this.dialled.push({ to: nameOf(to), opener, line: new HandLine() })
  }

  /** Completes the most recent connection attempt to a member. */
  open(name: string): { opener: Initiator; line: HandLine } {
    const last = this.dialled.findLast(({ to }) => to === name)!
    last.opener.begin(0, last.line)
    return last
  }
}

const noKeys: ChangeKeys = () => t.fail('no key change is expected')

function setUp(protocol: Partial<typeof PROFILES.lan> = {}, peers = ['b', 'c', 'd']) {
  const rig = new Rig().start(...peers)
  const dialer = new HandDialer()
  const heard: unknown[] = []
  rig.node.streamAck = (_now, sequence) => heard.push(sequence)
  rig.node.streamFailed = (_now, sequence, how) => heard.push([sequence, how])
  rig.node.streamReset = (_now, index, isFinished) => {
    return heard.push(isFinished ? [rig.node.table.id(index)] : rig.node.table.id(index))
  }
  const conversations = new TcpExchangeManager(
    { node: rig.node, dialer },
    { ...PROFILES.lan, ...protocol },
  )
  const memberOf = (name: string) => rig.node.table.findId(name)
  const answer = (first: StreamMessage, line: HandLine): Conversation | undefined => {
    const answerer = conversations.createResponder(first, noKeys)
    answerer?.receive(0, first, line)
    return answerer
  }
  return { rig, dialer, heard, conversations, memberOf, answer }
}

/**
 * Runs an initiator against a responder until one of them closes the connection. Returns the types
 * of the messages that they exchanged, in order.
 */
function talk(opener: Initiator, answererOf: (first: StreamMessage) => Conversation): string[] {
  const [near, far] = [new HandLine(), new HandLine()]
  const said: string[] = []
  let answerer: Conversation | undefined
  opener.begin(0, near)
  for (;;) {
    const question = near.said.shift()
    const reply = far.said.shift()
    if (question === undefined && reply === undefined) return said
    if (question !== undefined) {
      said.push(Object.keys(question)[0])
      answerer ??= answererOf(question)
      if (!far.closed) answerer.receive(0, question, far)
    }
    if (reply !== undefined) {
      said.push(Object.keys(reply)[0])
      if (!near.closed) opener.receive(0, reply, near)
    }
  }
}

t.test('a TCP ping reports its outcome to the engine', async (t) => {
  const { dialer, heard, conversations, memberOf } = setUp()
  const ping = (sequence: number): void => conversations.ping(memberOf('b'), sequence)
  ping(1)
  const answered = dialer.open('b')
  t.match(answered.line.said, [{ ping: { sequence: 1, target: Buffer.from('b') } }])
  answered.opener.receive(0, { ack: { sequence: 1 } }, answered.line)
  t.ok(answered.line.closed)
  ping(2)
  const other = dialer.open('b')
  other.opener.receive(0, { ack: { sequence: 1 } }, other.line)
  ping(3)
  dialer.dialled.at(-1)!.opener.failed(0, EVIDENCE.refused)
  ping(4)
  dialer.dialled.at(-1)!.opener.failed(0, undefined)
  t.same(
    heard,
    [1, [3, EVIDENCE.refused]],
    'an unrelated ack and an unclear failure are not reported',
  )
})

t.test('at most eight TCP pings are in flight at a time', async (t) => {
  const { dialer, conversations, memberOf } = setUp()
  for (let i = 0; i < 12; i++) conversations.ping(memberOf('b'), i)
  t.equal(dialer.dialled.length, 8)
  dialer.dialled[3].opener.failed(0, EVIDENCE.unheard)
  for (let i = 0; i < 3; i++) conversations.ping(memberOf('b'), i)
  t.equal(dialer.dialled.length, 9)
})

t.test('only the addressed member responds', async (t) => {
  const { answer, rig } = setUp()
  const line = new HandLine()
  const to = (name: string): Uint8Array => Buffer.from(name)
  t.equal(answer({ ping: { sequence: 7, target: to('b') } }, line), undefined)
  t.equal(answer({ watch: { target: to('b') } }, line), undefined)
  t.equal(
    answer({ ack: { sequence: 7 } }, line),
    undefined,
    'a message that is not a request gets no response',
  )
  answer({ ping: { sequence: 7, target: to('a') } }, line)
  t.match(line.said, [{ ack: { sequence: 7 } }])
  t.ok(line.closed)
  rig.node.stop()
  t.equal(answer({ ping: { sequence: 7, target: to('a') } }, line), undefined)
})

t.test('only one repair sync runs at a time', async (t) => {
  const { dialer, conversations, memberOf } = setUp()
  conversations.repair(memberOf('b'))
  conversations.repair(memberOf('c'))
  t.same(
    dialer.dialled.map(({ to }) => to),
    ['b'],
  )
  dialer.dialled[0].opener.failed(0, EVIDENCE.unheard)
  conversations.repair(memberOf('c'))
  const { opener, line } = dialer.open('c')
  opener.receive(0, undefined, line)
  t.ok(line.closed)
  conversations.repair(memberOf('d'))
  t.equal(dialer.dialled.length, 3)
})

t.test('a sync continues page by page until all members are known', async (t) => {
  const teacher = setUp()
  const meta = new Uint8Array(1_000)
  const records = Array.from({ length: 3_000 }, (_, i) => {
    const record = teacher.rig.recordOf(`member-${i}`)
    return { ...record, endpoint: Uint8Array.of(10, 1, i >> 8, i & 255, 1, 1), meta }
  })
  teacher.rig.node.learn(0, records)
  const joiner = new Rig({ id: 'z', endpoint: endpointOfName('z') })
  const opener = new SyncInitiator(joiner.node, {
    to: endpointOfName('a'),
    joining: true,
    connectTimeoutMs: 1,
  })
  const said = talk(opener, (first) => teacher.conversations.createResponder(first, noKeys)!)
  t.ok(opener.outcome === 'accepted' && joiner.node.started)
  t.equal(joiner.node.liveCount, 3_005)
  t.equal(said.filter((kind) => kind === 'answer').length, 3, said.join())
  t.equal(teacher.rig.standing('z'), 0, 'the last page includes the joining member')
})

t.test('either side can reject a sync', async (t) => {
  const { conversations, answer } = setUp()
  const other = new Rig({ id: 'z', cluster: 'other' })
  const sync = (): SyncInitiator => {
    return new SyncInitiator(other.node, {
      to: endpointOfName('a'),
      joining: true,
      connectTimeoutMs: 1,
    })
  }
  const refused = sync()
  talk(refused, (first) => conversations.createResponder(first, noKeys)!)
  t.match(refused, { outcome: 'failed', isDone: true, refusal: { code: 'JOIN_REFUSED' } })
  t.match(
    refused.refusal?.message,
    /rejected this member \(CLUSTER_MISMATCH\): expected the cluster "test"/,
  )
  const ahead = new Rig({ id: 'z', incarnation: 200 * 86_400 })
  const line = new HandLine()
  answer({ offer: ahead.node.syncOffer(false) }, line)
  t.match(line.said, [{ answer: { refusal: 'CLOCK_SKEW' } }])
  t.ok(line.closed)
  const late = sync()
  const [{ answer: told }] = line.said as [{ answer: any }]
  late.receive(0, { answer: told }, new HandLine())
  t.match(late.refusal, { code: 'CLOCK_SKEW', message: /rejected this member/ })
  const early = sync()
  early.receive(0, { answer: { ...told, refusal: '', from: ahead.node.record } }, new HandLine())
  t.match(early.refusal, { code: 'CLOCK_SKEW', message: /is 200 days ahead of this member's/ })
})

t.test('a peer that keeps sending offers is eventually disconnected', async (t) => {
  const { rig, answer } = setUp()
  const offer = { offer: new Rig({ id: 'z' }).node.syncOffer(false) }
  const line = new HandLine()
  const answerer = answer(offer, line)!
  for (let i = 0; i < 300 && !line.closed; i++) answerer.receive(0, offer, line)
  t.ok(line.closed)
  t.equal(rig.node.counters.syncsAnswered, 256)
})

t.test('a watch connection that closes unexpectedly is reported and reopened', async (t) => {
  const { dialer, heard, conversations } = setUp({ watches: 2 })
  const { watches } = conversations
  watches.tick(1_000)
  watches.changed(1_000)
  watches.changed(1_050)
  watches.tick(1_099)
  t.equal(dialer.dialled.length, 0)
  watches.tick(1_100)
  const [first, second] = dialer.dialled.map(({ to }) => to)
  t.equal(dialer.dialled.length, 2)
  const { opener, line } = dialer.open(first)
  t.same(line.take(), ['watch'])
  t.equal(opener.receiveTimeoutMs, 5_000)
  opener.receive(1_200, { watching: {} }, line)
  t.same([opener.receiveTimeoutMs, watches.open], [Infinity, 1])
  opener.receive(2_000, undefined, line)
  t.same([heard, watches.open], [[first], 0])
  // If a crash detection connection was never established, its failure is not reported to the
  // engine.
  dialer.dialled[1].opener.failed(2_000, EVIDENCE.refused)
  watches.tick(1_599)
  t.equal(dialer.dialled.length, 2)
  watches.tick(1_600)
  t.same(
    dialer.dialled.slice(2).map(({ to }) => to),
    [first, second],
  )
  const again = dialer.open(first)
  again.opener.receive(3_000, { ack: { sequence: 1 } }, again.line)
  const talks = dialer.open(second)
  talks.opener.receive(3_000, { watching: {} }, talks.line)
  talks.opener.receive(3_000, { watching: {} }, talks.line)
  t.ok(again.line.closed && talks.line.closed)
  t.same(heard, [first], 'an unexpected message closes the connection without a report')
  watches.tick(3_600)
  const killed = dialer.open(first)
  killed.opener.receive(3_600, { watching: {} }, killed.line)
  killed.opener.receive(3_700, undefined, Object.assign(killed.line, { isFinished: true }))
  t.same(heard, [first, [first]], 'a clean close is reported as a FIN')
})

t.test(
  'a member is no longer watched once it has failed or a closer member has joined',
  async (t) => {
    const { rig, dialer, heard, conversations } = setUp({ watches: 3 })
    const { watches } = conversations
    watches.changed(0)
    watches.tick(100)
    for (const name of ['b', 'c', 'd']) {
      const { opener, line } = dialer.open(name)
      opener.receive(200, { watching: {} }, line)
    }
    rig.receive('b', { updates: [...dead('c', 10)] })
    const [c, d] = ['c', 'd'].map((name) => dialer.dialled.find(({ to }) => to === name)!)
    c.opener.receive(300, undefined, c.line)
    t.same(heard, [], 'the close of a faulty member is not reported')
    watches.tick(1_000)
    t.equal(dialer.dialled.length, 3, 'the connection is not reopened')
    rig.receive('b', { updates: [...dead('d', 10)] })
    watches.changed(1_000)
    watches.tick(1_100)
    t.ok(d.line.closed)
    watches.stop()
    t.ok(dialer.dialled.every(({ line }) => line.closed))
    const none = setUp({ watches: 0 })
    none.conversations.watches.changed(0)
    none.conversations.watches.tick(1_000)
    t.equal(none.dialer.dialled.length, 0)
  },
)

t.test(
  'a FIN applies to later updates only briefly, and never to a restarted member',
  async (t) => {
    const { dialer, heard, conversations } = setUp({}, ['b'])
    const { watches } = conversations
    watches.watchNow('b')
    const { opener, line } = dialer.open('b')
    opener.receive(900, { watching: {} }, line)
    t.notOk(watches.hasJustFinished(900, 'b'), 'the connection is open')
    opener.receive(1_000, undefined, Object.assign(line, { isFinished: true }))
    t.same(
      [1_150, 1_151].map((now) => watches.hasJustFinished(now, 'b')),
      [true, false],
    )
    watches.reportAgain(1_050, 'b')
    watches.reportAgain(1_050, 'gone')
    t.same(heard, [['b'], ['b']])
    watches.restarted('b')
    watches.reportAgain(1_050, 'b')
    t.equal(heard.length, 2, 'the member has restarted')
  },
)

t.test('a watch that is dropped while connecting closes its connection', async (t) => {
  const { dialer, conversations } = setUp({ watches: 1 })
  conversations.watches.changed(0)
  conversations.watches.tick(100)
  conversations.watches.stop()
  const { line } = dialer.open(dialer.dialled[0].to)
  t.ok(line.closed)
  t.same(line.said, [])
})

t.test('watch connections are accepted up to a limit that grows with the members', async (t) => {
  const { answer, rig } = setUp()
  const limit = 64 + rig.node.table.bound
  const watch = { watch: { target: Buffer.from('a') } }
  const lines = Array.from({ length: limit + 1 }, () => new HandLine())
  const answerers = lines.map((line) => answer(watch, line))
  t.equal(lines.filter(({ said }) => said.length === 1).length, limit)
  answerers[0]?.receive(0, undefined, lines[0])
  t.ok(lines[0].closed)
  t.ok(answer(watch, new HandLine()))
  t.notOk(answer(watch, new HandLine()))
})

const rotate: KeyChange = {
  op: 'rotate',
  key: new Uint8Array(32),
  id: '',
  force: false,
  target: new Uint8Array(0),
}

t.test('a key change is requested in two steps, and either step can fail', async (t) => {
  const done = (refusal: string): StreamMessage => ({ keyDone: { refusal } })
  for (const [replies, expected] of [
    [[done(''), done('')], ''],
    [[undefined], 'the member did not respond'],
    [[done(''), undefined], 'the member did not respond'],
    [[done('busy')], 'busy'],
    [[done(''), done('too many')], 'too many'],
    [[{ ack: { sequence: 1 } }], 'the member sent an unexpected response'],
  ] as const) {
    const opener = new KeyChangeInitiator(rotate, 9)
    const line = new HandLine()
    opener.begin(0, line)
    for (const reply of replies) opener.receive(0, reply, line)
    t.equal(opener.refusal, expected)
    t.ok(line.closed)
  }
  const unreached = new KeyChangeInitiator(rotate, 9)
  unreached.failed(0, undefined)
  t.equal(unreached.refusal, 'the member is unreachable')
})

t.test(
  'a key change is accepted only after a hello, and only by the addressed member',
  async (t) => {
    const { conversations } = setUp()
    const asked: string[] = []
    const change: ChangeKeys = ({ op }, done) => done((asked.push(op), ''))
    const tell = (...messages: (StreamMessage | undefined)[]): HandLine => {
      const line = new HandLine()
      const answerer = conversations.createResponder(messages[0]!, change)!
      for (const message of messages) if (!line.closed) answerer.receive(0, message, line)
      return line
    }
    const say = (op: string, target = ''): StreamMessage => {
      return { keyChange: { ...rotate, op, target: Buffer.from(target) } }
    }
    const refusals = ({ said }: HandLine): string[] => {
      return said.map((message) => ('keyDone' in message ? message.keyDone.refusal : 'no answer'))
    }
    t.same(refusals(tell(say('rotate'))), ['a key change must start with a hello message'])
    t.same(refusals(tell(say('hello', 'b'))), ['the key change is addressed to a different member'])
    t.same(refusals(tell(say('hello'), undefined)), [''])
    t.same(refusals(tell(say('hello'), { ack: { sequence: 1 } })), [''])
    t.same(refusals(tell(say('hello'), say('use'))), [
      '',
      'the key change is addressed to a different member',
    ])
    t.same(asked, [])
    t.same(refusals(tell(say('hello'), say('rotate'))), ['', ''])
    t.same(refusals(tell(say('hello', 'a'), say('use', 'a'))), ['', ''])
    t.same(asked, ['rotate', 'use'])
    // A key change can take a while. Any further message during that time closes the connection.
    const line = new HandLine()
    const slow = conversations.createResponder(say('hello'), () => {})!
    for (const message of [say('hello'), say('rotate')]) slow.receive(0, message, line)
    t.equal(slow.receiveTimeoutMs, 120_000)
    t.notOk(line.closed)
    slow.receive(0, say('rotate'), line)
    t.ok(line.closed)
  },
)

t.test('a TCP ping is retried once if the connection closes without an ack', async (t) => {
  const { dialer, heard, conversations, memberOf } = setUp()
  conversations.ping(memberOf('b'), 7)
  const { opener, line } = dialer.open('b')
  opener.receive(1, undefined, line)
  t.equal(dialer.dialled.length, 2, 'the ping is retried, because the process may be about to exit')
  dialer.dialled[1].opener.failed(2, EVIDENCE.refused)
  t.same(heard, [[7, EVIDENCE.refused]])
  conversations.ping(memberOf('b'), 8)
  for (let i = 0; i < 2; i++) {
    const again = dialer.open('b')
    again.opener.receive(1, undefined, again.line)
  }
  t.equal(dialer.dialled.length, 4, 'the ping is retried only once')
  conversations.ping(memberOf('b'), 9)
  const late = dialer.open('b')
  late.opener.receive(late.opener.receiveTimeoutMs, undefined, late.line)
  t.equal(dialer.dialled.length, 5, 'the ping is not retried after its timeout')
})
