// An encrypted TCP connection through a proxy that passes on only what the test writes.
import { once } from 'node:events'
import { type AddressInfo, type Socket, connect, createServer } from 'node:net'
import type { Test } from 'tap'
import { parseEndpoint, splitEndpoint } from '../../../lib/base/endpoint.js'
import { newKey } from '../../../lib/index.js'
import { EncryptedTransport, Keyring, parseKey } from '../../../lib/network/encryption/index.js'
import { FrameReader, type Stream, bindUdp, frame } from '../../../lib/network/transport/index.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { until } from '../../support/until.js'

export const KEY = newKey()
export const say = (text: string): Buffer => Buffer.from(text)
export const HELLO = say('hello')

async function openTransport(t: Test): Promise<EncryptedTransport> {
  const inner = await bindUdp(parseEndpoint('127.0.0.1:0'))
  t.teardown(() => inner.close())
  const keyring = new Keyring([parseKey(KEY)])
  const deps = { inner, keyring, runtime: systemRuntime, cluster: 'test', allowsRecords: true }
  return new EncryptedTransport(deps)
}

/** One end of a connection, and the proxy's socket that faces it. */
function createEnd(stream: Stream, socket: Socket, { failures }: EncryptedTransport) {
  const reader = new FrameReader()
  socket.on('error', () => {}).on('data', (piece) => reader.push(piece))
  return {
    stream,
    socket,
    failures,
    /** Sends the messages in one turn, and returns the next frame that reaches the proxy. */
    async write(...messages: Uint8Array[]): Promise<Buffer> {
      // Without `isLast`, a lone message makes the stream write the next message on its own too.
      for (const message of messages) stream.send(message, message === HELLO)
      stream.flush?.()
      let next
      await until(() => (next = reader.next()) !== undefined)
      return frame(next)
    },
  }
}

export async function connectThroughProxy(t: Test) {
  const [client, server] = [await openTransport(t), await openTransport(t)]
  const accepted = new Promise<Stream>((stream) => server.start({ datagram() {}, stream }))
  const proxy = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  const to = parseEndpoint(`127.0.0.1:${(proxy.address() as AddressInfo).port}`)
  const [[near], opened] = await Promise.all([
    once(proxy, 'connection'),
    client.connect(to, 30_000),
  ])
  const { port } = splitEndpoint(server.endpoint)
  const far = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  t.teardown(() => void [near.destroy(), far.destroy(), proxy.close()])
  return {
    initiator: createEnd(opened, near, client),
    responder: createEnd(await accepted, far, server),
  }
}

export async function readToEnd(stream: Stream): Promise<string[]> {
  const texts: string[] = []
  for (let next; (next = await stream.receive(Infinity));) texts.push(String(next))
  return texts
}

export const changed = (bytes: Buffer, at: number, mask = 1): Buffer => {
  const copy = Buffer.from(bytes)
  copy[at] ^= mask
  return copy
}
