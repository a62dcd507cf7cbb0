import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { newKey } from '../../../lib/index.js'
import { BLOCKS } from '../../docs/blocks.js'
import { freePort } from '../../support/free-port.js'
import { until } from '../../support/until.js'

// Runs the files of docs/operations/platforms/pm2.md under load, for the tests of PM2 and node:cluster.

/**
 * Extends the page's application with the other features that the page promises: counters that move
 * with their slots behind `httpOnRing`, and an admin server for each process.
 */
const EXTENDED_APP = `
import { httpOnRing, ownOf, pathPart } from 'gyre/http'
import { observe } from 'gyre/observe'
import { createApp as createCarts } from './carts.mjs'

export function createApp(cluster) {
  // A slow exit gives the primary time to pass a connection to a port that was left open.
  process.on('exit', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400))
  const admin = observe(cluster).listen()
  const carts = createCarts(cluster)
  const slots = new Map()
  const ring = cluster.ring('counters', { slots: 32 })
  ring.carry({
    release: ({ slot }) => Buffer.from(JSON.stringify(slots.get(slot))),
    acquire: ({ slot }, state) => void slots.set(slot, state ? JSON.parse(Buffer.from(state)) : {}),
  })
  const counters = httpOnRing(ring, { keyOf: pathPart(2) }, (request, response) => {
    const counts = slots.get(ownOf(request).slot)
    response.end(String((counts[request.url] = (counts[request.url] ?? 0) + 1)))
  })
  return async (request, response) => {
    if (request.url.startsWith('/counters/')) return counters(request, response)
    if (request.url.startsWith('/carts/')) return carts(request, response)
    response.end(JSON.stringify({ id: cluster.id, admin: await admin }))
  }
}
`
const TIMEOUT_MS = 60_000
const CLIENTS = 8
const PATHS_PER_CLIENT = 8
/** The pause between the requests of one client, which leaves CPU time for the starting processes. */
const PAUSE_MS = 40
const SCRAPE_PAUSE_MS = 200

/** A folder with the documented files, and clients that count on the service that they start. */
export class WorkerService {
  readonly dir: string = mkdtempSync(join(tmpdir(), 'gyre-workers-'))
  /** Failed requests, and responses whose count shows that state was lost. */
  readonly problems: string[] = []
  requests = 0
  private port = 0
  private metricsPort = 0
  private clients: Promise<void>[] = []
  private isStopped = false

  /** Writes the files as documented, except that the service uses free ports on loopback. */
  async install(store: 'memory' | 'sqlite' = 'memory'): Promise<void> {
    this.port = await freePort()
    do this.metricsPort = await freePort()
    while (this.metricsPort === this.port)
    writeFileSync(join(this.dir, 'cluster.key'), newKey(), { mode: 0o600 })
    mkdirSync(join(this.dir, 'node_modules'))
    symlinkSync(process.cwd(), join(this.dir, 'node_modules/gyre'))
    symlinkSync(resolve('node_modules/prom-client'), join(this.dir, 'node_modules/prom-client'))
    for (const { where, savedAs, code } of BLOCKS) {
      if (!where.startsWith('docs/operations/platforms/pm2.md')) continue
      const local = code
        .replace('listen(8080)', `listen(${this.port}, '127.0.0.1')`)
        .replace('import { createApp }', "import { serveMetrics } from './metrics.mjs'\n$&")
        .replace('(cluster, server,', '(cluster, [server, serveMetrics(cluster)],')
        .replace('listen(9700', `listen(${this.metricsPort}`)
      if (savedAs !== 'app.mjs') writeFileSync(join(this.dir, savedAs!), local)
      else writeFileSync(join(this.dir, 'carts.mjs'), store === 'sqlite' ? onSqlite(local) : local)
    }
    writeFileSync(join(this.dir, 'app.mjs'), EXTENDED_APP)
  }

  /**
   * Waits until the metrics port reports `count` processes that all see each other, and that none of
   * them is among `replaced`. Returns their ids.
   */
  async waitForMembers(count: number, replaced: readonly string[] = []): Promise<string[]> {
    let ids: string[] = []
    let seen = ''
    const isComplete = async (): Promise<boolean> => {
      await sleep(200)
      const metrics = await send(this.metricsPort, '/').catch(String)
      const rows = [...metrics.matchAll(/^gyre_members\{.*"alive".*instance="(.*)"\} (\d+)$/gm)]
      seen = rows.join('\n') || metrics.slice(0, 200)
      ids = rows.map(([, id]) => id)
      const isCurrent = rows.every(([, id, alive]) => +alive === count && !replaced.includes(id))
      return rows.length === count && isCurrent
    }
    await until(isComplete, TIMEOUT_MS).catch(() => {
      throw new Error(`expected ${count} new members, got: ${seen}`)
    })
    return ids
  }

  /** Returns, for each of `count` processes, its id and the id that its admin server reports. */
  async adminIds(count: number): Promise<[own: string, reported: string][]> {
    const urls = new Map<string, string>()
    await until(async () => {
      const { id, admin } = JSON.parse(await send(this.port, '/'))
      return urls.set(id, admin).size === count
    }, TIMEOUT_MS)
    const reports = [...urls].map(async ([id, url]): Promise<[string, string]> => {
      return [id, JSON.parse(await send(Number(new URL(url).port), '/status', 'GET')).id]
    })
    return Promise.all(reports)
  }

  /** Starts the clients. Half of them use keep-alive connections, and none of them retries. */
  startClients(): void {
    this.clients = Array.from({ length: CLIENTS }, async (_, client) => {
      const agent = new Agent({ keepAlive: client % 2 === 0 })
      const counts = new Map<string, number>()
      for (let i = 0; !this.isStopped; i++) {
        const path = `/${i % 2 === 0 ? 'carts' : 'counters'}/${client}-${i % PATHS_PER_CLIENT}`
        const expected = (counts.get(path) ?? 0) + 1
        const got = await send(this.port, path, 'POST', agent).catch(String)
        if (got !== String(expected))
          this.problems.push(`${path}: expected ${expected}, got ${got}`)
        counts.set(path, Number(got) || expected - 1)
        this.requests++
        await sleep(PAUSE_MS)
      }
      agent.destroy()
    })
    this.clients.push(this.scrape())
  }

  /** Scrapes the metrics port until the clients stop. */
  private async scrape(): Promise<void> {
    while (!this.isStopped) {
      await send(this.metricsPort, '/').catch((error) => this.problems.push(`metrics: ${error}`))
      await sleep(SCRAPE_PAUSE_MS)
    }
  }

  /** Waits until the clients have had time to use each of their keys again. */
  async waitForRequests(): Promise<void> {
    const wanted = this.requests + 3 * CLIENTS * PATHS_PER_CLIENT
    await until(() => this.requests >= wanted, TIMEOUT_MS)
  }

  /** Adds an item to a cart that no client uses, and returns the number of its items. */
  async addItem(): Promise<number> {
    return Number(await send(this.port, '/carts/spare'))
  }

  /** Opens a keep-alive connection, and returns a function that sends another request on it. */
  async keepConnection(): Promise<() => Promise<string>> {
    const socket = connect(this.port, '127.0.0.1').on('error', () => {})
    const closed = new Promise((resolve) => socket.once('close', () => resolve('closed')))
    const post = async (): Promise<string> => {
      socket.write('POST /carts/kept HTTP/1.1\r\nHost: shop\r\n\r\n')
      return String(await Promise.race([closed, once(socket, 'data')]))
    }
    await post()
    return post
  }

  async stopClients(): Promise<void> {
    this.isStopped = true
    await Promise.all(this.clients)
  }

  remove(): void {
    rmSync(this.dir, { recursive: true })
  }
}

/** Makes the change that the page describes for keeping the carts in a file. */
function onSqlite(app: string): string {
  const changed = app.replace("'carts', Cart)", "'carts', Cart, { store: sqliteStore('data.db') })")
  return `import { sqliteStore } from 'gyre/sqlite'\n${changed}`
}

/** Returns the body of a response. Rejects unless the status is 200. */
function send(
  port: number,
  path: string,
  method = 'POST',
  agent: Agent | false = false,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    request({ host: '127.0.0.1', port, path, method, agent, signal }, (response) => {
      text(response).then((body) => {
        if (response.statusCode === 200) resolve(body)
        else reject(new Error(`status ${response.statusCode}: ${body}`))
      }, reject)
    })
      .on('error', reject)
      .end()
  })
}
