import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Socket } from 'node:net'
import { TLSSocket, connect } from 'node:tls'
import t, { type Test } from 'tap'
import { MAX_MESSAGE_BYTES } from '../../../lib/network/transport/frames.js'
import { frame } from '../../../lib/network/transport/index.js'
import { until } from '../../support/until.js'
import { HELLO, changed, connectThroughProxy, readToEnd, say } from './proxied-connection.js'

// The proxy in these tests has no key, but can read, change and replace all bytes of a connection.

type End = Awaited<ReturnType<typeof connectThroughProxy>>['initiator']

const SECRET = say('confidential')
const tlsSocketOf = ({ stream }: End): TLSSocket => (stream as any).inner.socket
const nextBytes = async ({ socket }: End): Promise<Buffer> => (await once(socket, 'data'))[0]
const closeOf = ({ socket }: End) => until(() => socket.readableEnded || socket.destroyed)

/** Delivers an offer, and returns the frame that accepts it. Each end has a further message to send. */
async function negotiate(t: Test) {
  const { initiator: client, responder: server } = await connectThroughProxy(t)
  client.stream.offerTls!()
  server.socket.write(await client.write(HELLO, SECRET))
  t.same(await server.stream.receive(Infinity), HELLO)
  server.stream.acceptTls!()
  return { client, server, acceptance: await server.write(HELLO, SECRET) }
}

/** Completes a handshake, and returns the bytes that it and the first messages have produced. */
async function establish(t: Test) {
  const { client, server, acceptance } = await negotiate(t)
  const captured: Buffer[] = []
  for (const [from, to] of [
    [client, server],
    [server, client],
  ]) {
    from.socket.on('data', (piece) => captured.push(piece)).pipe(to.socket)
  }
  client.socket.write(acceptance)
  t.same(await client.stream.receive(Infinity), HELLO)
  const session = once(tlsSocketOf(client), 'session')
  for (const { stream } of [client, server]) t.same(await stream.receive(Infinity), SECRET)
  return { client, server, captured, session: (await session)[0] as Buffer }
}

t.test('an accepted offer continues with TLS 1.3 and an ephemeral key exchange', async (t) => {
  const { client, server, captured } = await establish(t)
  t.equal(tlsSocketOf(server).getProtocol(), 'TLSv1.3')
  // The extension `key_share` (51), with 36 bytes: the group X25519 (29), and a key of 32 bytes.
  t.ok(
    captured[1].includes(Buffer.of(0, 51, 0, 36, 0, 29, 0, 32)),
    'the ServerHello has a key share',
  )
  t.notOk(Buffer.concat(captured).includes(SECRET))

  const messages = [say('first'), say(''), randomBytes(MAX_MESSAGE_BYTES), say('last')]
  for (const message of messages) client.stream.send(message)
  client.stream.close()
  for (const message of messages) {
    const received = (await server.stream.receive(Infinity))!
    t.ok(message.equals(received))
  }
  t.same([await readToEnd(server.stream), server.stream.isFinished], [[], true])
})

t.test('a burst is encrypted in slices, because Node.js keeps its largest buffer', async (t) => {
  const sizes: number[] = []
  const { _writev: writev } = Socket.prototype
  t.capture(Socket.prototype, '_writev', function (this: Socket, entries, done) {
    if (this instanceof TLSSocket) sizes.push(entries.reduce((sum, e) => sum + e.chunk.length, 0))
    return writev!.call(this, entries, done)
  })
  const { client, server } = await establish(t)
  const messages = [3_000_000, 10, 2 ** 20 - 4, 700_000, 700_000].map((size) => randomBytes(size))
  for (const message of messages) server.stream.send(message)
  server.stream.close()
  for (const message of messages) t.ok(message.equals((await client.stream.receive(Infinity))!))
  t.equal(Math.max(...sizes), 2 ** 20)
})

t.test('a response that does not accept the offer keeps the records', async (t) => {
  const { initiator: client, responder: server } = await connectThroughProxy(t)
  client.stream.offerTls!()
  server.socket.write(await client.write(HELLO, say('early')))
  await server.stream.receive(Infinity)
  client.socket.write(await server.write(HELLO))
  t.same(await client.stream.receive(Infinity), HELLO)
  server.socket.end(await client.write())
  t.same(await readToEnd(server.stream), ['early'])
})

t.test('the offer and the acceptance cannot be changed', async (t) => {
  const MARK_AT = 4 + 5 + 16
  const { initiator, responder } = await connectThroughProxy(t)
  initiator.stream.offerTls!()
  responder.socket.write(changed(await initiator.write(HELLO), MARK_AT))
  t.same(await readToEnd(responder.stream), [])

  const { client, acceptance } = await negotiate(t)
  client.socket.write(changed(acceptance, MARK_AT))
  t.same(await readToEnd(client.stream), [])
})

t.test('a forged refusal does not withdraw the offer', async (t) => {
  const { client, acceptance } = await negotiate(t)
  client.socket.write(Buffer.concat([frame(Buffer.of(2, 1)), acceptance]))
  await client.stream.receive(Infinity)
  const response = client.stream.receive(Infinity)
  t.equal((await nextBytes(client))[0], 0x16, 'the client starts a handshake')
  client.socket.end()
  t.equal(await response, undefined)
})

t.test('a handshake that gets no response times out', async (t) => {
  const { client, acceptance } = await negotiate(t)
  client.socket.write(acceptance)
  t.equal(await client.stream.receive(200), undefined)
  await closeOf(client)
})

t.test('frames that are inserted before the handshake break the connection', async (t) => {
  const forged = frame(say('forged'))
  for (const inserted of [forged, forged.subarray(0, -1)]) {
    const { client, acceptance } = await negotiate(t)
    client.socket.write(Buffer.concat([acceptance, inserted]))
    t.same(await readToEnd(client.stream), [])
  }

  const { client, server } = await negotiate(t)
  server.socket.write(forged)
  t.same(await readToEnd(server.stream), [])
  t.same([server.failures.droppedKey, client.failures.droppedKey], [1, 0])
})

t.test('a frame that waits in a paused socket is not read as plaintext', async (t) => {
  const { initiator: client, responder: server } = await connectThroughProxy(t)
  client.stream.offerTls!()
  server.socket.write(await client.write(HELLO))
  const socket = tlsSocketOf(server)
  await until(() => socket.isPaused())
  server.socket.write(frame(say('forged')))
  await until(() => socket.readableLength > 0)
  await server.stream.receive(Infinity)
  server.stream.acceptTls!()
  server.stream.send(HELLO)
  t.same(await readToEnd(server.stream), [])
})

const skip = spawnSync('openssl', ['version']).status !== 0 && 'openssl is not installed'

t.test(
  'a server with a certificate receives nothing, even if any is accepted',
  { skip },
  async (t) => {
    const command = 'req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=localhost'
    const pem = execFileSync('openssl', command.split(' '), { stdio: 'pipe' })
    t.teardown(() => void delete process.env.NODE_TLS_REJECT_UNAUTHORIZED)
    for (const rejects of ['1', '0']) {
      process.env.NODE_TLS_REJECT_UNAUTHORIZED = rejects
      const { client, acceptance } = await negotiate(t)
      client.socket.write(acceptance)
      const impostor = new TLSSocket(client.socket, { isServer: true, key: pem, cert: pem })
      const received: Buffer[] = []
      impostor.on('error', () => {}).on('data', (piece) => received.push(piece))
      impostor.write(frame(say('forged')))
      t.equal(await client.stream.receive(Infinity), undefined)
      await until(() => impostor.readableEnded || impostor.destroyed)
      t.same(received, [])
    }
  },
)

t.test('a client without the key of this connection receives nothing', async (t) => {
  const earlier = await establish(t)
  const withKey = (psk: Buffer) => ({ pskCallback: () => ({ identity: 'gyre', psk }) })
  const impostors = {
    'no key': {},
    'the session of another connection': { session: earlier.session },
    'the key of another connection': withKey((earlier.client.stream as any).cipher.tlsKey()),
    'TLS 1.2': { ...withKey(randomBytes(32)), maxVersion: 'TLSv1.2', ciphers: 'PSK' } as const,
  }
  for (const [name, options] of Object.entries(impostors)) {
    const { server } = await negotiate(t)
    const impostor = connect({ socket: server.socket, rejectUnauthorized: false, ...options })
    impostor.write(frame(say('forged')))
    await t.rejects(once(impostor, 'data'), name)
    t.same(await readToEnd(server.stream), [], name)
  }
})

for (const sender of ['client', 'server'] as const) {
  t.test(`a modified or replayed record of the ${sender} breaks the connection`, async (t) => {
    for (const damage of [(record: Buffer) => changed(record, 8), (record: Buffer) => record]) {
      const ends = await establish(t)
      const [from, to] = [ends[sender], ends[sender === 'client' ? 'server' : 'client']]
      from.stream.send(HELLO, true)
      to.socket.write(damage(await nextBytes(from)))
      t.same([await readToEnd(to.stream), to.stream.isFinished], [['hello'], false])
      await closeOf(to)
      await readToEnd(from.stream)
      t.same([to.failures.droppedKey, from.failures.droppedKey], [1, 0])
    }
  })
}
