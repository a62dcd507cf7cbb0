import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { io } from 'socket.io-client'
import t from 'tap'
import { printed } from '../../../docs/blocks.js'
import { project } from '../../../package/consumers/project.js'
import { freePort } from '../../../support/free-port.js'
import { noNginx, startNginx } from '../../../support/nginx.js'
import { until } from '../../../support/until.js'

// Restarts services with the manual's shutdown code behind nginx, which has no health checks.

const PAGE = 'docs/operations/deployment.md'
const [, FASTIFY_STEPS] = /run the close hooks with `(.*?)`/.exec(readFileSync(PAGE, 'utf8'))!
const COMMON = `import { setTimeout as sleep } from 'node:timers/promises'
  import { joinCluster } from 'gyre'
  const cluster = await joinCluster({ seeds: [process.env.SEED] })
  const [port, host] = [Number(process.env.PORT), '127.0.0.1']
  async function work(url) {
    console.log('handled', url)
    await sleep(Number(url.split('/')[2]))
    return cluster.phase
  }`
const PROGRAMS = {
  Express: `import express from 'express'
    const app = express().use(async ({ url }, response) => response.send(await work(url)))
    ${printed(PAGE, 'gracefulStop(cluster, server)').replace('8080', 'port, host')}`,
  Fastify: `import fastify from 'fastify'
    import { gracefulStop } from 'gyre/http'
    const app = fastify().post('/*', ({ url }) => work(url))
    for (const hook of ['preClose', 'onClose']) app.addHook(hook, async () => console.log('hook', hook))
    const { server } = app
    const stop = gracefulStop(cluster, server)
    await app.listen({ port, host })
    process.on('SIGTERM', async () => { ${FASTIFY_STEPS}; process.exit() })`,
  'Socket.IO': `import { createServer } from 'node:http'
    import { createAdapter } from 'gyre/socket.io'
    import { Server } from 'socket.io'
    const server = createServer(async ({ url }, response) => response.end(await work(url)))
    const io = new Server(server.listen(port, host), { adapter: createAdapter(cluster) })
    io.on('gone', (id, phase) => console.log('gone', id, phase))
    io.on('connection', (socket) => {
      console.log('connected', socket.id)
      socket.on('disconnect', async () => {
        await io.fetchSockets()
        io.serverSideEmit('gone', socket.id, cluster.phase)
      })
    })
    ${printed('docs/guides/socket-io.md', 'gracefulStop')}
    stopOnSignal(cluster, io)`,
}
const READY = `server.keepAliveTimeout = 620_000
  while (cluster.members.filter(({ state }) => state === 'alive').length < 2) await sleep(50)
  console.log('ready')`

/** Returns the rest of each line that starts with a word. */
const linesOf = (members, word) =>
  members
    .flatMap(({ lines }) => lines.filter((line) => line.startsWith(word)))
    .map((line) => line.slice(word.length + 1))

function connectSockets(t, url) {
  return Array.from({ length: 12 }, (_, user) => {
    const transports = [['polling'], ['websocket'], ['polling', 'websocket']][user % 3]
    const retries = { reconnectionDelay: 50, reconnectionDelayMax: 200 }
    const socket = io(url, { transports, query: { user }, forceNew: true, ...retries })
    t.teardown(() => socket.close())
    return socket
  })
}

for (const [name, program] of Object.entries(PROGRAMS)) {
  t.test(`a rolling restart of ${name} loses no handled request`, { skip: noNginx }, async (t) => {
    const cwd = project(t, { 'main.mjs': [COMMON, program, READY].join('\n') })
    const ports = [await freePort(), await freePort()]
    const start = async (PORT) => {
      const env = { PORT, SEED: `local:nginx-${ports[0]}`, TMPDIR: cwd }
      const child = spawn(process.execPath, ['main.mjs'], { cwd, env })
      t.teardown(() => child.kill('SIGKILL'))
      const lines = []
      for (const stream of [child.stdout, child.stderr])
        createInterface(stream).on('line', (line) => lines.push(line))
      await until(() => lines.includes('ready'))
      return { child, lines }
    }
    const old = await Promise.all(ports.map(start))
    const all = [...old]
    const { url } = await startNginx(t, ports)
    const sockets = name === 'Socket.IO' ? connectSockets(t, url) : []
    const results = new Map()
    const post = (ms) => {
      const path = `/${results.size}/${ms}`
      const result = fetch(url + path, { method: 'POST' })
        .then((response) => response.text())
        .catch(String)
      results.set(path, result)
      return result
    }

    for (const [at, { child }] of old.entries()) {
      await until(() => sockets.every(({ connected }) => connected))
      // The burst leaves idle connections. The first restart has light traffic, and the second heavy.
      await Promise.all(Array.from({ length: 48 }, () => post(500)))
      const traffic = setInterval(
        () => post([20, 20, 2_000][results.size % 3]),
        [170, 15][at],
      ).unref()
      await sleep(1_000)
      child.kill('SIGTERM')
      t.same(await once(child, 'close'), [0, null])
      all.push(await start(ports[at]))
      clearInterval(traffic)
    }

    const failed = []
    for (const [path, result] of results) if ((await result) !== 'active') failed.push(path)
    const handled = linesOf(all, 'handled')
    t.same(
      failed.filter((path) => handled.includes(path)),
      [],
    )
    t.ok(
      failed.length < results.size / 20,
      `${failed.length} of ${results.size} requests are reset`,
    )
    t.notMatch(old.flatMap(({ lines }) => lines).join('\n'), /deadline/)
    if (name === 'Fastify')
      t.same(linesOf(old, 'hook'), ['preClose', 'onClose', 'preClose', 'onClose'])
    if (name !== 'Socket.IO') return
    const [ids, gone] = [linesOf(old, 'connected'), linesOf(all, 'gone')]
    t.ok(ids.length >= sockets.length)
    t.same(
      ids.filter((id) => !gone.includes(`${id} active`)),
      [],
      `${ids.length} disconnect listeners have reached the other server before the leave`,
    )
  })
}
