// One process of a shop that keeps the carts of its customers in memory. Start several; ask any of them:
//
//     node examples/carts/server.js --port 8001 --bind 127.0.0.1:7101
//     node examples/carts/server.js --port 8002 --seed 127.0.0.1:7101
//     curl -X POST localhost:8001/ann/apples
//     curl localhost:8002/ann
//
// Each customer has one owner. When a process is stopped (SIGTERM) or started, carts move with the customers,
// so a rolling restart loses none. A process that is killed takes its carts along.
import { join, leaveAndEnd, listen, readOptions, serve } from '../member.js'

const values = readOptions({ port: { type: 'string', default: '0' } })
const { server, port } = await listen(values.port)
const cluster = await join(values)
const ring = cluster.ring('customers', { slots: 256 })

/**
 * The carts of each slot that we own: by customer, how many of each thing. They are maps, since clients choose the
 * names: with an object `__proto__` would reach all objects of the process.
 */
const carts = new Map()
ring.carry({
  release: ({ slot }) => {
    const all = [...carts.get(slot)].map(([customer, things]) => [customer, [...things]])
    return Buffer.from(JSON.stringify(all))
  },
  acquire: ({ slot }, state) => {
    const all = state === undefined ? [] : JSON.parse(Buffer.from(state).toString())
    carts.set(slot, new Map(all.map(([customer, things]) => [customer, new Map(things)])))
  },
})
ring.handle('cart', ({ key, body, own }) => {
  const ofSlot = carts.get(own.slot)
  const things = ofSlot.get(key) ?? new Map()
  ofSlot.set(key, things)
  const thing = Buffer.from(body).toString()
  if (thing !== '') things.set(thing, (things.get(thing) ?? 0) + 1)
  return Buffer.from(JSON.stringify(Object.fromEntries(things)))
})

server.on('request', async (request, response) => {
  try {
    const [, customer, thing = ''] = decodeURIComponent(request.url).split('/')
    const cart = await ring.forward('cart', customer, Buffer.from(thing))
    response.end(`${Buffer.from(cart).toString()}\n`)
  } catch (error) {
    response.writeHead(error instanceof URIError ? 400 : 503).end(`${error.message}\n`)
  }
})

await ring.settled()
serve(cluster, () => leaveAndEnd(cluster, server), { port })
