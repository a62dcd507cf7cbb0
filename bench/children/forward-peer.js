// Echo servers and clients for the transports that the `forward` benchmark compares gyre with. When
// this file is run with the arguments `socket`, `zeromq`, `grpc` or `nats PORT`, it starts a
// server. The benchmark process creates the matching client with `connectTo`.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'

/**
 * Calls `onMessage` for each message that arrives on the socket. A message consists of a 4-byte
 * length followed by the body.
 */
export function readMessages(socket, onMessage) {
  let chunks = []
  let missing = 0
  socket.on('data', (chunk) => {
    chunks.push(chunk)
    missing -= chunk.length
    // Wait for the whole message, so that the chunks of a large message are concatenated only once.
    if (missing > 0) return
    const buffer = chunks.length === 1 ? chunk : Buffer.concat(chunks)
    const endOf = (offset) =>
      offset + 4 + (buffer.length - offset < 4 ? 0 : buffer.readUInt32BE(offset))
    let offset = 0
    for (; endOf(offset) <= buffer.length; offset = endOf(offset))
      onMessage(buffer.subarray(offset, endOf(offset)))
    chunks = offset === buffer.length ? [] : [buffer.subarray(offset)]
    missing = endOf(offset) - buffer.length
  })
}

/**
 * Returns a send function that combines the messages of one event loop iteration into one write.
 */
export function createBatchWriter(socket) {
  let waiting = []
  const write = () => {
    socket.write(waiting.length === 1 ? waiting[0] : Buffer.concat(waiting))
    waiting = []
  }
  return (message) => {
    if (waiting.push(message) === 1) setImmediate(write)
  }
}

/** Returns a client that sends its requests over a connected socket. */
export function createSocketClient(socket) {
  const write = createBatchWriter(socket)
  const waiting = []
  let first = 0
  // Responses arrive in the same order as the requests.
  readMessages(socket, (message) => {
    const resolve = waiting[first]
    waiting[first++] = undefined
    if (first === waiting.length) first = waiting.length = 0
    resolve(message.subarray(4))
  })
  const send = (body) => {
    const message = Buffer.allocUnsafe(4 + body.length)
    message.writeUInt32BE(body.length)
    message.set(body, 4)
    write(message)
    return new Promise((resolve) => waiting.push(resolve))
  }
  return { send, close: () => socket.destroy() }
}

const loadGrpc = async () => {
  const grpc = (await import('../peers/grpc.js')).default
  const identity = (bytes) => bytes
  const method = {
    path: '/bench/echo',
    requestStream: false,
    responseStream: false,
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: identity,
    responseDeserialize: identity,
  }
  return { grpc, service: { echo: method } }
}

const loadZeromq = async () => (await import('../peers/zeromq.js')).default

const loadNats = async () => (await import('../peers/nats.js')).default

/** Client factories by transport. `send` sends a request and resolves with the response. */
const clients = {
  async socket(port) {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    await once(socket, 'connect')
    return createSocketClient(socket)
  },
  async grpc(port) {
    const { grpc, service } = await loadGrpc()
    const Client = grpc.makeGenericClientConstructor(service, 'bench')
    const client = new Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure())
    const send = (body) => {
      return new Promise((resolve, reject) => {
        client.echo(body, (error, response) => (error ? reject(error) : resolve(response)))
      })
    }
    return { send, close: () => client.close() }
  },
  async zeromq(port) {
    const { Dealer } = await loadZeromq()
    const socket = new Dealer({ sendHighWaterMark: 0, receiveHighWaterMark: 0 })
    socket.connect(`tcp://127.0.0.1:${port}`)
    const waiting = new Map()
    const read = async () => {
      for await (const [id, response] of socket) {
        const number = id.readUInt32BE()
        waiting.get(number)(response)
        waiting.delete(number)
      }
    }
    void read()
    // ZeroMQ allows only one pending `send` call per socket, so the calls are chained.
    let sent = Promise.resolve()
    let lastId = 0
    const send = (body) => {
      const id = Buffer.allocUnsafe(4)
      const number = ++lastId
      id.writeUInt32BE(number)
      sent = sent.then(() => socket.send([id, body]))
      return new Promise((resolve) => waiting.set(number, resolve))
    }
    return { send, close: () => socket.close() }
  },
  async nats(port) {
    const nats = await loadNats()
    const client = await nats.connect({ port })
    const send = async (body) => (await client.request('echo', body, { timeout: 60_000 })).data
    return { send, close: () => client.close() }
  },
}

export const connectTo = (kind, port) => clients[kind](port)

/** Server factories by transport. Each starts an echo server and resolves with its port. */
const servers = {
  async socket() {
    const server = createServer({ noDelay: true }, (socket) =>
      readMessages(socket, createBatchWriter(socket)),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return server.address().port
  },
  async grpc() {
    const { grpc, service } = await loadGrpc()
    const server = new grpc.Server()
    server.addService(service, { echo: ({ request }, respond) => respond(null, request) })
    return new Promise((resolve, reject) => {
      const credentials = grpc.ServerCredentials.createInsecure()
      server.bindAsync('127.0.0.1:0', credentials, (error, port) => {
        if (error) reject(error)
        else resolve(port)
      })
    })
  },
  async zeromq() {
    const { Router } = await loadZeromq()
    const socket = new Router({ sendHighWaterMark: 0, receiveHighWaterMark: 0 })
    await socket.bind('tcp://127.0.0.1:*')
    const serve = async () => {
      for await (const message of socket) await socket.send(message)
    }
    void serve()
    return Number(socket.lastEndpoint.split(':').at(-1))
  },
  async nats(port) {
    const nats = await loadNats()
    const client = await nats.connect({ port })
    client.subscribe('echo', { callback: (_, message) => message.respond(message.data) })
    await client.flush()
    return port
  },
}

if (process.argv[1] === import.meta.filename) {
  const [kind, port] = process.argv.slice(2)
  process.send({ port: await servers[kind](Number(port)) })
}
