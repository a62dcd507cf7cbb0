// A shop that keeps its customers' carts in memory. Start several processes, and send requests to
// any of them:
//
//     node examples/carts/server.js --port 8001 --bind 127.0.0.1:7101
//     node examples/carts/server.js --port 8002 --seed 127.0.0.1:7101
//     curl -X POST localhost:8001/ann/apples
//     curl localhost:8002/ann
//
// Each customer's cart is stored on one process, its owner. When a process starts or is stopped
// with SIGTERM, carts move to their new owners, so a rolling restart loses none. If a process is
// killed, its carts are lost.
import { announceReady, join, leaveAndExit, listen, readOptions } from '../member.js'

const options = readOptions({ port: { type: 'string', default: '0' } })
const { server, port } = await listen(options.port)
const cluster = await join(options)
const ring = cluster.ring('customers', { slots: 256 })

/**
 * The carts in the slots that this process owns. The nested maps are keyed by slot, customer and
 * item, and hold quantities. Clients choose the names, so plain objects would allow prototype
 * pollution through `__proto__`.
 */
const carts = new Map()
// When a slot moves, `release` serialises its carts and `acquire` restores them on the new owner.
ring.carry({
  release: ({ slot }) => {
    const entries = [...carts.get(slot)].map(([customer, items]) => [customer, [...items]])
    return Buffer.from(JSON.stringify(entries))
  },
  acquire: ({ slot }, state) => {
    const entries = state === undefined ? [] : JSON.parse(Buffer.from(state).toString())
    carts.set(slot, new Map(entries.map(([customer, items]) => [customer, new Map(items)])))
  },
})
// This handler runs on the process that owns the customer, whichever process received the request.
ring.handle('cart', ({ key, body, own }) => {
  const slotCarts = carts.get(own.slot)
  const items = slotCarts.get(key) ?? new Map()
  slotCarts.set(key, items)
  const item = Buffer.from(body).toString()
  if (item !== '') items.set(item, (items.get(item) ?? 0) + 1)
  return Buffer.from(JSON.stringify(Object.fromEntries(items)))
})

server.on('request', async (request, response) => {
  try {
    const [, customer, item = ''] = decodeURIComponent(request.url).split('/')
    const cart = await ring.forward('cart', customer, Buffer.from(item))
    response.end(`${Buffer.from(cart).toString()}\n`)
  } catch (error) {
    response.writeHead(error instanceof URIError ? 400 : 503).end(`${error.message}\n`)
  }
})

await ring.settled()
announceReady(cluster, () => leaveAndExit(cluster, server), { port })
