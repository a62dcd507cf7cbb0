// A shop whose carts are entities. Start two or more processes, and send requests to any of them:
//
//     node examples/carts/server.js --port 8001 --seed local:carts
//     node examples/carts/server.js --port 8002 --seed local:carts
//     curl -X POST localhost:8001/ann/apples
//     curl localhost:8002/ann
//
// Each cart is kept in the memory of two processes, so it survives a rolling restart, and the crash
// of any one process.
import { Entity, entities, memoryStore } from 'gyre/entities'
import { gracefulStop } from 'gyre/http'
import { announceReady, join, listen, readOptions } from '../member.js'

class Cart extends Entity {
  /** Pairs of item and quantity. Clients choose the items, so they are not used as property names. */
  state = { lines: [] }

  add(item) {
    const line = this.state.lines.find(([name]) => name === item)
    if (line === undefined) this.state.lines.push([item, 1])
    else line[1]++
    return this.list()
  }

  list() {
    return this.state.lines
  }
}

const options = readOptions({ port: { type: 'string', default: '0' } })
const { server, port } = await listen(options.port)
const cluster = await join(options)
const carts = entities(cluster, 'carts', Cart, { store: memoryStore() })

server.on('request', async (request, response) => {
  try {
    const [, customer, item] = decodeURIComponent(request.url).split('/')
    const cart = carts.get(customer)
    const lines = await (request.method === 'POST' && item ? cart.add(item) : cart.list())
    response.end(`${JSON.stringify(Object.fromEntries(lines))}\n`)
  } catch (error) {
    const isBadRequest = error instanceof URIError || error.code === 'BAD_KEY'
    if (isBadRequest) return response.writeHead(400).end('Expected /CUSTOMER or /CUSTOMER/ITEM.\n')
    console.error(error)
    // The status 503 invites a retry, which could otherwise add the item twice.
    response.writeHead(error.hadNoEffect ? 503 : 500).end('The request failed.\n')
  }
})

announceReady(cluster, gracefulStop(cluster, server), { port })
