import { randomBytes } from 'node:crypto'
import t, { type Test } from 'tap'
import { type ClusterOptions, joinCluster } from '../../../lib/index.js'
import { MAX_MESSAGE_BYTES } from '../../../lib/network/transport/frames.js'
import { type Stream, bindUdp, frame } from '../../../lib/network/transport/index.js'
import { TcpStream } from '../../../lib/network/transport/tcp-stream.js'
import { until } from '../../support/until.js'
import { HELLO, KEY, changed, connectThroughProxy, readToEnd, say } from './proxied-connection.js'

// The simulator never uses records, so these tests send them over TCP.

/** Returns the sender and the receiver of a connection whose handshake is complete. */
async function establish(t: Test, sender: string) {
  const { initiator, responder } = await connectThroughProxy(t)
  for (const [from, to] of [
    [initiator, responder],
    [responder, initiator],
  ]) {
    to.socket.write(await from.write(HELLO))
    await to.stream.receive(Infinity)
  }
  return sender === 'initiator' ? [initiator, responder] : [responder, initiator]
}

/** Each function returns the frames that follow the first record on a damaged connection. */
const DAMAGE: Record<string, (records: Buffer[], reflected: Buffer) => Buffer[]> = {
  modified: ([, second, third]) => [changed(second, 8), second, third],
  'relabelled as one message': ([, second]) => [changed(second, 4, 2)],
  'given an excessive length': ([, second]) => [changed(second, 0, 0x80)],
  replayed: ([first, second]) => [first, second],
  reordered: ([, second, third]) => [third, second],
  reflected: (_, reflected) => [reflected],
}

for (const sender of ['initiator', 'responder']) {
  t.test(`each write of the ${sender} is encrypted as one frame`, async (t) => {
    const [from, to] = await establish(t, sender)
    const record = await from.write(say('first secret'), say(''), say('second secret'))
    t.same([record[4], record.length], [3, 4 + 1 + 3 * 4 + 25 + 16])
    t.notOk(record.includes('secret'))
    const largest = randomBytes(MAX_MESSAGE_BYTES - 17)
    to.socket.write(await from.write(largest).then((large) => Buffer.concat([record, large])))
    for (const text of ['first secret', '', 'second secret']) {
      const message = await to.stream.receive(Infinity)
      t.equal(String(message), text)
    }
    t.ok(largest.equals((await to.stream.receive(Infinity))!), 'the largest message still fits')
    to.socket.end()
    t.same([await readToEnd(to.stream), to.stream.isFinished], [[], true])
  })

  for (const [how, damage] of Object.entries(DAMAGE)) {
    t.test(`a record of the ${sender} that is ${how} breaks the connection`, async (t) => {
      for (const method of ['write', 'end']) {
        const [from, to] = await establish(t, sender)
        const records: Buffer[] = []
        for (const name of 'abc') records.push(await from.write(say(`${name}1`), say(`${name}2`)))
        await to.write(say('x'), say('x'))
        const reflected = await to.write(say('y'), say('y'))
        const closed = new Promise((done) => to.socket.on('end', done).on('close', done))
        to.socket[method](Buffer.concat([records[0], ...damage(records, reflected)]))
        t.same(await readToEnd(to.stream), ['a1', 'a2'])
        await closed
        t.notOk(to.stream.isFinished, `the close is not clean after the proxy's ${method}()`)
        t.equal(to.failures.droppedKey, how.includes('length') ? 0 : 1)
      }
    })
  }
}

t.test('the frames that arrive together with the first frame are authenticated too', async (t) => {
  const forged = frame(say('forged'))
  t.test('by the responder, which reads before it responds', async (t) => {
    const { initiator, responder } = await connectThroughProxy(t)
    responder.socket.end(Buffer.concat([await initiator.write(HELLO), forged]))
    t.equal(String(await responder.stream.receive(Infinity)), 'hello')
    const second = responder.stream.receive(Infinity)
    responder.stream.send(say('response'))
    t.same([await second, responder.stream.isFinished], [undefined, false])
  })

  t.test('by the initiator, whose earlier messages become a record', async (t) => {
    const { initiator, responder } = await connectThroughProxy(t)
    responder.socket.write(await initiator.write(HELLO, say('a'), say('b')))
    await responder.stream.receive(Infinity)
    // The first response must get its own frame even without `isLast`.
    const frames = [
      await responder.write(say('hello'), say('c'), say('d')),
      await responder.write(),
    ]
    initiator.socket.write(Buffer.concat(frames))
    t.equal(String(await initiator.stream.receive(Infinity)), 'hello')
    responder.socket.end(await initiator.write())
    t.same(await readToEnd(responder.stream), ['a', 'b'])
    initiator.socket.write(forged)
    t.same(await readToEnd(initiator.stream), ['c', 'd'])
  })
})

t.test('the handshake fails if the mark is removed from either salt', async (t) => {
  const MARK_AT = 4 + 5 + 12
  const first = await connectThroughProxy(t)
  const hello = await first.initiator.write(HELLO)
  t.equal(hello.toString('latin1', MARK_AT, MARK_AT + 4), 'gyre')
  first.responder.socket.write(changed(hello, MARK_AT))
  t.same(await readToEnd(first.responder.stream), [])

  const { initiator, responder } = await connectThroughProxy(t)
  responder.socket.write(await initiator.write(HELLO))
  await responder.stream.receive(Infinity)
  initiator.socket.write(changed(await responder.write(HELLO), MARK_AT))
  t.same(await readToEnd(initiator.stream), [])
})

/** Sends concurrent requests in both directions, and returns how many streams have used records. */
async function exchangeRequests(t: Test, options: ClusterOptions): Promise<number> {
  const { prototype } = TcpStream
  const switches = t.capture(prototype, 'useCipher', prototype.useCipher)
  const first = await joinCluster({ bind: '127.0.0.1:0', keys: KEY, ...options })
  t.teardown(() => first.close())
  const second = await joinCluster({ bind: '127.0.0.1:0', keys: KEY, seeds: [first.self.endpoint] })
  t.teardown(() => second.close())
  await until(() => first.members.length === 2)
  const texts = Array.from({ length: 200 }, (_, index) => `secret ${index}`)
  for (const [from, to] of [
    [first, second],
    [second, first],
  ]) {
    to.handle('echo', ({ body }) => body)
    const responses = await Promise.all(texts.map((text) => from.request(to.id, 'echo', say(text))))
    t.same(
      responses.map((bytes) => String(Buffer.from(bytes))),
      texts,
    )
  }
  return switches().length
}

t.test('members with the default transport use records', async (t) => {
  t.ok((await exchangeRequests(t, {})) >= 4)
})

t.test('a custom transport that wraps and delays connections sees no plaintext', async (t) => {
  const seen: Uint8Array[] = []
  const wrap = (stream: Stream): Stream => {
    const send = (message: Uint8Array) => {
      seen.push(message)
      setTimeout(() => stream.send(message), 2)
    }
    const close = () => void setTimeout(() => stream.close(), 2)
    const overrides = { send, close }
    return new Proxy(stream, {
      get: (_, name) => overrides[name] ?? stream[name]?.bind?.(stream) ?? stream[name],
    })
  }
  const transport: ClusterOptions['transport'] = async (bind) => {
    const udp = await bindUdp(bind)
    const [open, start] = [udp.connect.bind(udp), udp.start.bind(udp)]
    udp.connect = (...args) => open(...args).then(wrap)
    udp.start = (to) => start({ ...to, stream: (stream) => to.stream(wrap(stream)) })
    return udp
  }
  t.equal(await exchangeRequests(t, { transport }), 0)
  t.ok(seen.length >= 400)
  t.notOk(seen.some((message) => Buffer.from(message).includes('secret')))
})
