// The parts that the services with entities share. Such a service passes `order`, and any routes that its
// check reads, to `serve`. order-workload.js contains that check. The service contains its bug only if `BUG`
// is true. Every service also keeps sessions, which cause most of its traffic and have no bug.
import { createServer } from 'node:http'
import { joinCluster } from 'gyre'
import { Entity, entities } from 'gyre/entities'
import { gracefulStop } from 'gyre/http'
import { sqliteStore } from 'gyre/sqlite'

export const BUG = process.env.BUG === '1'
export const cluster = await joinCluster({
  id: process.env.HOSTNAME,
  seeds: ['local:shop'],
  snapshot: 'member.snapshot',
})
export const store = sqliteStore(`${process.env.DATA}/shop.db`)
export const options = { store, ring: { slots: 16 } }

class Session extends Entity {
  state = { visits: 0 }

  visit() {
    return ++this.state.visits
  }
}

export class List extends Entity {
  state = { items: [] }

  append(item) {
    return this.state.items.push(item)
  }

  has(item) {
    return this.state.items.includes(item)
  }

  read() {
    return this.state.items
  }
}

/** A document whose `save` checks the version only in a corrected service. */
export class Document extends Entity {
  state = { version: 0, lines: [] }

  load() {
    return this.state
  }

  save(version, lines) {
    if (!BUG && version !== this.state.version) return false
    this.state = { version: this.state.version + 1, lines }
    return true
  }
}

const sessions = entities(cluster, 'sessions', Session, options)

/** Calls an external API, which performs an effect once for each idempotency key. */
export async function performEffect(name, key) {
  const request = { method: 'POST', signal: AbortSignal.timeout(3_000) }
  return (await fetch(`http://api.test/effect/${name}/${key}`, request)).json()
}

/** Serves /NAME/ARGUMENT for each handler, and stops gracefully on SIGTERM. */
export function serve(handlers) {
  const routes = { browse: (user) => sessions.get(user).visit(), ...handlers }
  const server = createServer(async (request, response) => {
    const [, name, argument] = request.url.split('/')
    try {
      response.end(JSON.stringify((await routes[name](argument)) ?? null))
    } catch {
      response.writeHead(503).end()
    }
  }).listen(3000)
  const stop = gracefulStop(cluster, server)
  process.on('SIGTERM', () => stop().then(() => process.exit()))
}
