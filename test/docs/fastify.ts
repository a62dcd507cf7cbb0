import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { simulate } from 'gyre/sim'
import { printed } from './blocks.js'

const ROUTES = `import { setTimeout as sleep } from 'node:timers/promises'
  import { joinCluster } from 'gyre'
  const cluster = await joinCluster({ seeds: ['local:shop'] })
  async function routes(app) {
    await sleep(3_000)
    app.get('/:user/cart', ({ query }) => sleep(Number(query.ms ?? 0), cluster.id))
    if (process.env.PLUGIN === undefined) return
    await app.register(await import('@fastify/websocket'))
    app.get('/:user/chat', { websocket: true }, (socket) => socket.send(cluster.id))
  }`
const STOP = `process.on('SIGTERM', async () => {
    await stop()
    await app.close()
    process.exit()
  })`
const USERS = Array.from({ length: 16 }, (_, at) => `user-${at}`)

const get = (node, path) =>
  fetch(`http://node-${node}:8080/${path}`).then((response) => response.text(), String)

async function chat(node, user) {
  const socket = new WebSocket(`ws://node-${node}:8080/${user}/chat`)
  const closed = once(socket, 'close').then(([{ code }]) => code)
  const [{ data }] = await once(socket, 'message')
  return { id: data, closed }
}

/** Runs the manual's form for Fastify on two simulated members, in a folder that has the packages. */
export function checkFastifyForm(t, folder, { hasWebSockets }) {
  const file = join(folder, 'fastify-form.mjs')
  writeFileSync(file, [ROUTES, printed('docs/guides/http.md', 'Fastify('), STOP].join('\n'))
  const program = (node) => node.exec(file, { env: hasWebSockets ? { PLUGIN: '1' } : {} })
  return simulate({ nodes: 2, seed: 1, program }, async (world) => {
    await world.sleep(15_000)
    const ownersVia = (node, query = '') =>
      Promise.all(USERS.map((user) => get(node, `${user}/cart${query}`)))
    const owners = await ownersVia(0)
    t.equal(new Set(owners).size, 2, 'both members own keys')
    t.same(await ownersVia(1), owners, 'both members route a key to its owner')
    const sockets = hasWebSockets ? await Promise.all(USERS.map((user) => chat(1, user))) : []
    for (const [at, { id }] of sockets.entries()) t.equal(id, owners[at], 'so does a WebSocket')

    const slow = ownersVia(1, '?ms=2000')
    await world.sleep(100)
    await world.stop(1)
    t.same(await slow, owners, 'the requests in flight finish during a stop')
    for (const { closed } of sockets) t.equal(await closed, 1012)
  })
}
