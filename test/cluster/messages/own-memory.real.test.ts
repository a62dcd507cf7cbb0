import { randomBytes } from 'node:crypto'
import t from 'tap'
import { joinCluster } from '../../../lib/index.js'

// The messages of one write arrive in one buffer. A transfer of that buffer would detach them all.

const COUNT = 50
const NUMBERS = Array.from({ length: COUNT }, (_, index) => index)

/** Detaches the memory of the bytes, as a transfer to a worker thread does. */
function transfer({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return new Uint8Array(structuredClone(buffer, { transfer: [buffer] }), byteOffset, length)
}

const SECURITY = {
  TLS: { keys: randomBytes(32) },
  plaintext: { unencrypted: 'allow' },
}

for (const [name, security] of Object.entries(SECURITY)) {
  t.test(`the application may transfer the bytes that it receives over ${name}`, async (t) => {
    const options = { ...security, bind: '127.0.0.1:0', profile: 'local' }
    await using owner = await joinCluster({ ...options, id: 'owner', roles: ['owner'], seeds: [] })
    await using client = await joinCluster({ ...options, seeds: [owner.self.endpoint] })
    const [served, ring] = [owner, client].map((one) => one.ring('jobs', { role: 'owner' }))
    const codec = { encode: (bytes) => bytes, decode: transfer }
    const echo = ({ body }) => transfer(body)
    owner.handle('echo', echo)
    served.handle('echo', echo)
    served.peers.handle('echo', transfer)
    served.route('codec', codec).handle(({ body }) => body)
    served.route('json').handle(({ body }) => body)
    await Promise.all([served.settled(), ring.settled()])
    const ways = {
      topic: (body) => client.request('owner', 'echo', body).then(transfer),
      route: (body) => ring.forward('echo', 'key', body).then(transfer),
      peers: (body) => ring.peers.request('owner', 'echo', body).then(transfer),
      codec: (body) => ring.route('codec', codec).forward('key', body),
    }
    for (const [way, ask] of Object.entries(ways)) {
      const responses = NUMBERS.map(async (number) => {
        const neighbour = ring.route('json').forward('key', number)
        const [response, echoed] = await Promise.all([ask(Buffer.alloc(100, number)), neighbour])
        return response.buffer.byteLength < 200 && response[0] === echoed ? echoed : undefined
      })
      t.same(await Promise.all(responses), NUMBERS, way)
    }
  })
}
