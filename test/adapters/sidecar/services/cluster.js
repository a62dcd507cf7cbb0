// Defines how to start each sample service, either standalone or as a cluster of real processes.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { freePort } from '../../../support/free-port.ts'
import { BROWSER, hasBrowser } from './browser.js'

const here = (name) => fileURLToPath(new URL(name, import.meta.url))
const inNode = (file) => ({
  isNode: true,
  start: (port) => [process.execPath, here('serve.js'), here(file), port],
})
const runs = (command, args, env = process.env) => {
  return spawnSync(command, args, { stdio: 'ignore', env }).status === 0
}

/**
 * The sample services by framework name. `prepare` returns whether the service's dependencies are
 * installed.
 */
export const SERVICES = {
  Express: inNode('express.js'),
  Fastify: inNode('fastify.js'),
  // The Express service again, with a browser as the client.
  'Express, asked by Chromium': { ...inNode('express.js'), prepare: hasBrowser, things: BROWSER },
  FastAPI: {
    prepare() {
      const needed = ['-c', 'import fastapi, multipart, uvicorn, websockets']
      this.python = ['python3', '/usr/bin/python3'].find((python) => runs(python, needed))
      return this.python !== undefined
    },
    start(port) {
      return [this.python, here('fastapi-service.py'), port]
    },
  },
  'Go net/http': {
    prepare(folder) {
      this.program = join(folder, 'net-http')
      // Debian installs Go packages in /usr/share/gocode.
      const env = { ...process.env, GO111MODULE: 'off', GOPATH: '/usr/share/gocode' }
      return runs('go', ['build', '-o', this.program, here('net-http.go')], env)
    },
    start(port) {
      return [this.program, port]
    },
  },
  Sinatra: {
    prepare: () =>
      runs('ruby', ['-e', 'require "sinatra/base"; require "puma"; require "faye/websocket"']),
    start: (port) => ['ruby', here('sinatra.rb'), port],
  },
}

/** Waits until a request for `path` succeeds. */
export async function answers(place, path, timeoutMs = 30_000) {
  const end = performance.now() + timeoutMs
  while (
    !(await fetch(`${place}${path}`).then(
      ({ ok }) => ok,
      () => false,
    ))
  ) {
    if (performance.now() > end)
      throw new Error(`${place}${path}: not answered within ${timeoutMs} ms`)
    await sleep(50)
  }
}

const children = new Set()
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')))

/**
 * Starts a program. When the program exits, the returned `ended` promise resolves with the last
 * part of its output.
 */
function start([command, ...args]) {
  const child = spawn(command, args.map(String), { stdio: ['ignore', 'pipe', 'pipe'] })
  let said = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (part) => void (said = (said + part).slice(-4_000)))
  }
  children.add(child)
  const ended = new Promise((resolve) => {
    child.on('error', (error) => resolve(String(error))).on('exit', () => resolve(said))
  })
  void ended.then(() => children.delete(child))
  return { child, ended }
}

/**
 * Sends SIGTERM and waits for the program to exit. If it is still running after 30 seconds, kills
 * it and throws.
 */
async function stop({ child, ended }) {
  child.kill('SIGTERM')
  const late = setTimeout(() => child.kill('SIGKILL'), 30_000)
  const said = await ended
  clearTimeout(late)
  if (child.signalCode === 'SIGKILL')
    throw new Error(`${child.spawnargs.join(' ')} has not ended: ${said}`)
}

/** Starts a standalone instance of the service, without gyre. */
export async function startAlone(service) {
  const port = await freePort()
  const program = start(service.start(port))
  const place = `http://127.0.0.1:${port}`
  await answers(place, '/healthz')
  return { place, stop: () => stop(program) }
}

/** One instance of a service, together with the cluster member that routes requests to it. */
class ServiceInstance {
  /** The base URL to which clients send requests. */
  place
  /** Whether the load balancer sends requests to this instance. */
  isReady = false
  #programs = []
  /** The commands that start the instance, in start order. */
  #commands
  /** The base URL of `/readyz` and `/rings/service`. */
  #page

  constructor({ place, page, commands }) {
    this.place = place
    this.#commands = commands
    this.#page = page
  }

  async start() {
    for (const command of this.#commands) this.#programs.push(start(command))
    await answers(this.#page, '/readyz')
    this.isReady = true
  }

  /** Waits until the ring has settled and `count` members own slots. */
  async settled(count) {
    for (;;) {
      const ring = await fetch(`${this.#page}/rings/service`).then((answer) => answer.json())
      const sharing = ring.shares.filter(({ owned }) => owned > 0)
      if (ring.settled && sharing.length === count) return
      await sleep(50)
    }
  }

  /**
   * Stops the programs in reverse order, so that the service keeps running until its member has
   * handed off all slots.
   */
  async stop() {
    while (this.#programs.length > 0) await stop(this.#programs.pop())
  }

  /** Polls the readiness endpoint, as a load balancer does, until the signal aborts. */
  async watch(signal) {
    while (!signal.aborted) {
      const { ok } = await fetch(`${this.#page}/readyz`).catch(() => ({ ok: false }))
      this.isReady = ok
      await sleep(100)
    }
  }
}

/**
 * Creates instances of a service. Each instance either joins the cluster itself with `httpOnRing`,
 * or runs beside an agent.
 */
export async function copiesOf(service, { count, folder, hasAgents }) {
  const ports = []
  for (let i = 0; i < 4 * count; i++) ports.push(await freePort())
  const gossip = ports.splice(0, count).map((port) => `127.0.0.1:${port}`)
  return gossip.map((bind, i) => {
    const [http, listen, observe] = ports.splice(0, 3)
    const id = `copy-${i}`
    const seeds = [bind, ...gossip.filter((one) => one !== bind)]
    if (!hasAgents) {
      const place = `http://127.0.0.1:${http}`
      const commands = [[...service.start(http), id, seeds.join()]]
      return new ServiceInstance({ place, page: place, commands })
    }
    const path = join(folder, `${id}-${listen}.yaml`)
    const lines = [
      `id: ${id}`,
      `bind: ${bind}`,
      `seed: [${seeds.join(', ')}]`,
      `observe: 127.0.0.1:${observe}`,
      'profile: local',
      'notice: 1',
      'service:',
      `  url: http://127.0.0.1:${http}`,
      `  listen: 127.0.0.1:${listen}`,
      '  key: session',
      '  slots: 64',
      '  health: /healthz',
      '  acquire: /slots/acquire',
      '  release: /slots/release',
    ]
    writeFileSync(path, lines.join('\n'))
    const agent = [
      process.execPath,
      here('../../../../dist/lib/cli/main.js'),
      'agent',
      '--config',
      path,
    ]
    const commands = [service.start(http), agent]
    const [place, page] = [listen, observe].map((port) => `http://127.0.0.1:${port}`)
    return new ServiceInstance({ place, page, commands })
  })
}

/**
 * Starts a TCP load balancer that distributes connections among the ready instances. Returns its
 * URL.
 */
export async function balancerOf(copies) {
  let next = 0
  const server = createServer((client) => {
    const ready = copies.filter(({ isReady }) => isReady)
    const far = connect(Number(new URL(ready[next++ % ready.length].place).port), '127.0.0.1')
    client.on('error', () => far.destroy()).pipe(far)
    far.on('error', () => client.destroy()).pipe(client)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return `http://127.0.0.1:${server.address().port}`
}
