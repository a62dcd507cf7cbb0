// Starts the servers that the stores and the peers need.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { noPostgres, startPostgres } from '../../test/support/postgres.js'
import { noRedis, startRedis, WITHOUT_LOG } from '../../test/support/redis.js'
import { until } from '../../test/support/until.js'
import { freePort } from '../report.js'

const WORKERD = new URL('../peers/node_modules/workerd/package.json', import.meta.url)

const WORKER = `import { DurableObject } from 'cloudflare:workers'
export class Counter extends DurableObject {
  async add() {
    const count = ((await this.ctx.storage.get('count')) ?? 0) + 1
    this.ctx.storage.put('count', count)
    return count
  }
}
export default {
  async fetch(request, { COUNTERS }) {
    const counter = COUNTERS.get(COUNTERS.idFromName(new URL(request.url).pathname))
    return new Response(String(await counter.add()))
  },
}`

const workerdConfig = (port) => `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "counters", worker = .counters),
    (name = "storage", disk = (path = "storage", writable = true)),
    (name = "internet", network = (allow = [])),
  ],
  sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "counters")],
);
const counters :Workerd.Worker = (
  modules = [(name = "worker.js", esModule = embed "worker.js")],
  compatibilityDate = "2025-01-01",
  durableObjectNamespaces = [(className = "Counter", uniqueKey = "counters", enableSql = true)],
  durableObjectStorage = (localDisk = "storage"),
  bindings = [(name = "COUNTERS", durableObjectNamespace = "Counter")],
);`

async function startWorkerd() {
  const cwd = mkdtempSync(join(tmpdir(), 'gyre-workerd-'))
  const port = await freePort()
  mkdirSync(join(cwd, 'storage'))
  writeFileSync(join(cwd, 'worker.js'), WORKER)
  writeFileSync(join(cwd, 'config.capnp'), workerdConfig(port))
  const program = createRequire(WORKERD)('./lib/main.js').default
  const child = spawn(program, ['serve', 'config.capnp'], { cwd, stdio: [0, 2, 2] })
  const exited = once(child, 'exit')
  const address = `http://127.0.0.1:${port}`
  const stop = async () => {
    child.kill('SIGKILL')
    await exited
    rmSync(cwd, { recursive: true })
  }
  const responds = () => fetch(`${address}/ready`).then(Boolean, () => false)
  await until(responds, 60_000).catch((error) => stop().then(() => Promise.reject(error)))
  return { address, stop }
}

/**
 * Starts a Redis server that accepts only TLS on its port, with a self-signed certificate that the clients
 * verify. If `primary` is the address of another such server, the new server replicates it over TLS.
 */
export async function startRedisWithTls(primary) {
  const cwd = mkdtempSync(join(tmpdir(), 'gyre-tls-'))
  const [cert, key, ca] = ['cert.pem', 'key.pem', 'ca.pem'].map((name) => join(cwd, name))
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=redis'
  execFileSync('openssl', [...request.split(' '), '-out', cert, '-keyout', key], { stdio: 'pipe' })
  const port = await freePort()
  const settings = { port, 'cert-file': cert, 'key-file': key, 'auth-clients': 'no' }
  const args = [...WITHOUT_LOG, '--repl-diskless-sync-delay', '0']
  if (primary !== undefined) {
    writeFileSync(ca, primary.tls.ca)
    Object.assign(settings, { replication: 'yes', 'ca-cert-file': ca })
    args.push('--replicaof', '127.0.0.1', String(primary.port))
  }
  args.push(...Object.entries(settings).flatMap(([name, value]) => [`--tls-${name}`, `${value}`]))
  const server = await startRedis(0, args)
  return {
    address: { port, tls: { ca: readFileSync(cert, 'utf8'), servername: 'redis' } },
    path: server.path,
    stop: () => server.stop().then(() => rmSync(cwd, { recursive: true })),
  }
}

const redis = {
  isInstalled: noRedis === undefined,
  start: () => startRedis(0, WITHOUT_LOG).then(({ path, stop }) => ({ address: path, stop })),
}

/** The server of each system that needs one. */
const SERVERS = {
  sqlite: {
    isInstalled: true,
    start() {
      const folder = mkdtempSync(join(tmpdir(), 'gyre-sqlite-'))
      return { address: join(folder, 'data.db'), stop: () => rmSync(folder, { recursive: true }) }
    },
  },
  redis,
  redlock: {
    isInstalled: redis.isInstalled,
    async start() {
      const port = await freePort()
      return { address: port, stop: (await startRedis(port, WITHOUT_LOG)).stop }
    },
  },
  'redlock-tls': { isInstalled: redis.isInstalled, start: startRedisWithTls },
  'redlock-tuned': redis,
  postgres: {
    isInstalled: noPostgres === undefined,
    start: () =>
      startPostgres(undefined, { fsync: 'off' }).then(({ url, stop }) => ({ address: url, stop })),
  },
  workerd: { isInstalled: existsSync(WORKERD), start: startWorkerd },
}

/**
 * Starts a server for each system that needs one, and passes the systems with their addresses to
 * `use`. A system whose server is not installed is left out.
 */
export async function withServers(names, use) {
  const started = []
  try {
    for (const system of names) {
      const { isInstalled = true, start } = SERVERS[system] ?? {}
      if (isInstalled) started.push({ system, ...(await start?.()) })
    }
    return await use(started.map(({ system, address }) => ({ system, address })))
  } finally {
    await Promise.all(started.map(({ stop }) => stop?.()))
  }
}
