// The other side of the bench `forward` for peers that know no owners: `socket`, `zeromq`, `grpc` or `nats PORT` answers with what
// it is asked. `connectTo` is the asker's side, in the benchmark's own process.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'

/** Calls `each` with every message of a socket: 4 bytes of length, then the body. */
function readMessages(socket, each) {
  let pieces = []
  let missing = 0
  socket.on('data', (piece) => {
    pieces.push(piece)
    missing -= piece.length
    // A long message is put together once.
    if (missing > 0) return
    const held = pieces.length === 1 ? piece : Buffer.concat(pieces)
    const endOf = (at) => at + 4 + (held.length - at < 4 ? 0 : held.readUInt32BE(at))
    let at = 0
    for (; endOf(at) <= held.length; at = endOf(at)) each(held.subarray(at, endOf(at)))
    pieces = at === held.length ? [] : [held.subarray(at)]
    missing = endOf(at) - held.length
  })
}

/** Writes what is sent in one turn of the event loop together. */
function writer(socket) {
  let waiting = []
  const write = () => {
    socket.write(waiting.length === 1 ? waiting[0] : Buffer.concat(waiting))
    waiting = []
  }
  return (message) => {
    if (waiting.push(message) === 1) setImmediate(write)
  }
}

const grpcOf = async () => {
  const grpc = (await import('./peers/grpc.js')).default
  const same = (bytes) => bytes
  const method = {
    path: '/bench/echo',
    requestStream: false,
    responseStream: false,
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  }
  return { grpc, service: { echo: method } }
}

const zeromqOf = async () => (await import('./peers/zeromq.js')).default

const natsOf = async () => (await import('./peers/nats.js')).default

/** Asks with bytes, and resolves with the answer. */
const askers = {
  async socket(port) {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    await once(socket, 'connect')
    const send = writer(socket)
    const waiting = []
    let first = 0
    // Answers come in the order of the requests.
    readMessages(socket, (message) => {
      const resolve = waiting[first]
      waiting[first++] = undefined
      if (first === waiting.length) first = waiting.length = 0
      resolve(message.subarray(4))
    })
    const ask = (body) => {
      const message = Buffer.allocUnsafe(4 + body.length)
      message.writeUInt32BE(body.length)
      message.set(body, 4)
      send(message)
      return new Promise((resolve) => waiting.push(resolve))
    }
    return { ask, close: () => socket.destroy() }
  },
  async grpc(port) {
    const { grpc, service } = await grpcOf()
    const Client = grpc.makeGenericClientConstructor(service, 'bench')
    const client = new Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure())
    const ask = (body) => {
      return new Promise((resolve, reject) => {
        client.echo(body, (error, answer) => (error ? reject(error) : resolve(answer)))
      })
    }
    return { ask, close: () => client.close() }
  },
  async zeromq(port) {
    const { Dealer } = await zeromqOf()
    const socket = new Dealer({ sendHighWaterMark: 0, receiveHighWaterMark: 0 })
    socket.connect(`tcp://127.0.0.1:${port}`)
    const waiting = new Map()
    const read = async () => {
      for await (const [id, answer] of socket) {
        const number = id.readUInt32BE()
        waiting.get(number)(answer)
        waiting.delete(number)
      }
    }
    void read()
    // Only one message may be on its way into the socket at a time.
    let sent = Promise.resolve()
    let asked = 0
    const ask = (body) => {
      const id = Buffer.allocUnsafe(4)
      const number = ++asked
      id.writeUInt32BE(number)
      sent = sent.then(() => socket.send([id, body]))
      return new Promise((resolve) => waiting.set(number, resolve))
    }
    return { ask, close: () => socket.close() }
  },
  async nats(port) {
    const nats = await natsOf()
    const client = await nats.connect({ port })
    const ask = async (body) => (await client.request('echo', body, { timeout: 60_000 })).data
    return { ask, close: () => client.close() }
  },
}

export const connectTo = (kind, port) => askers[kind](port)

/** Answers requests, and resolves with the port to ask on. */
const answerers = {
  async socket() {
    const server = createServer({ noDelay: true }, (socket) => readMessages(socket, writer(socket)))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return server.address().port
  },
  async grpc() {
    const { grpc, service } = await grpcOf()
    const server = new grpc.Server()
    server.addService(service, { echo: ({ request }, answer) => answer(null, request) })
    return new Promise((resolve, reject) => {
      const credentials = grpc.ServerCredentials.createInsecure()
      server.bindAsync('127.0.0.1:0', credentials, (error, port) => {
        if (error) reject(error)
        else resolve(port)
      })
    })
  },
  async zeromq() {
    const { Router } = await zeromqOf()
    const socket = new Router({ sendHighWaterMark: 0, receiveHighWaterMark: 0 })
    await socket.bind('tcp://127.0.0.1:*')
    const answer = async () => {
      for await (const message of socket) await socket.send(message)
    }
    void answer()
    return Number(socket.lastEndpoint.split(':').at(-1))
  },
  async nats(port) {
    const nats = await natsOf()
    const client = await nats.connect({ port })
    client.subscribe('echo', { callback: (_, message) => message.respond(message.data) })
    await client.flush()
    return port
  },
}

if (process.argv[1] === import.meta.filename) {
  const [kind, port] = process.argv.slice(2)
  process.send({ port: await answerers[kind](Number(port)) })
}
