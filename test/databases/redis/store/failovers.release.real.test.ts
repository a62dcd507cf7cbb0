import { execFile, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { redisLeases, redisStore } from '../../../../lib/databases/redis/index.js'
import '../../../support/children.js'
import { freePort } from '../../../support/free-port.js'
import { guideClient, REDIS_CLIENTS } from '../../../support/guide-clients.js'
import { cluster } from '../../../support/real-cluster.js'
import { noRedis } from '../../../support/redis.js'
import { until } from '../../../support/until.js'
import { checkResumed, CounterLoad } from '../../../entities/stores/counter-load.js'

const SIGNALS = { dead: 'SIGKILL', hung: 'SIGSTOP' } as const

interface Server {
  readonly port: number
  call(...words: (string | number)[]): Promise<string>
  signal(name: NodeJS.Signals): void
}

/** Starts a server from a configuration file, which a Sentinel needs. */
async function start(t: Test, lines: readonly string[], flags: string[] = []): Promise<Server> {
  const [dir, port] = [mkdtempSync(join(tmpdir(), 'gyre-redis-')), await freePort()]
  const file = join(dir, 'redis.conf')
  writeFileSync(file, [`port ${port}`, 'bind 127.0.0.1', ...lines].join('\n'))
  const child = spawn('redis-server', [file, ...flags], { cwd: dir, stdio: 'ignore' })
  t.teardown(() => {
    child.kill('SIGKILL')
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
  })
  const call: Server['call'] = async (...words) => {
    return (
      await promisify(execFile)('redis-cli', ['-p', port, ...words].map(String))
    ).stdout.trim()
  }
  await until(() => call('ping').then(Boolean, () => false))
  return { port, call, signal: (name) => void child.kill(name) }
}

const DATA = ['save ""', 'repl-diskless-sync-delay 0']
const isReplicating = async (server: Server) => /link_status:up/.test(await server.call('info'))

/** Runs entities and a lease ring on all clients, and checks that they resume after `failOver`. */
async function outlast(
  t: Test,
  deployment: 'Sentinel' | 'Cluster',
  servers: readonly Server[],
  failOver: () => Promise<void>,
): Promise<CounterLoad[]> {
  const members = await cluster(t, 2)
  for (const member of members) member.on('fault', () => {})
  const loads: CounterLoad[] = []
  const rings = []
  const ports = servers.map(({ port }) => port)
  for (const library of REDIS_CLIENTS) {
    // Version 4 has no client for Sentinel, and that of version 5 has no `duplicate`.
    if (library.startsWith('node-redis-') && deployment === 'Sentinel') continue
    const clients = await Promise.all(members.map(() => guideClient(library, deployment, ports)))
    t.teardown(() => clients.forEach(({ close }) => close()))
    // The hash tag puts all keys on the shard that fails.
    const stores = clients.map(({ client }) =>
      redisStore({ client, prefix: '{b}', mayLoseWrites: true }),
    )
    loads.push(new CounterLoad(t, library, members, stores))
    const leases = redisLeases({ client: clients[0].client, prefix: '{b}' })
    rings.push(members[0].ring(`${library}-jobs`, { mode: 'lease', leases }))
  }
  await Promise.all(loads.map((load) => load.resumed()))
  await failOver()
  await checkResumed(t, loads, 'the promotion')
  for (const ring of rings) await until(() => ring.run('ann', () => true).catch(() => false))
  return loads
}

async function underSentinel(
  t: Test,
  fail: (primary: Server, sentinel: Server) => unknown,
): Promise<CounterLoad[]> {
  const primary = await start(t, DATA)
  const replica = await start(t, [...DATA, `replicaof 127.0.0.1 ${primary.port}`])
  await until(() => isReplicating(replica))
  const monitor = `sentinel monitor main 127.0.0.1 ${primary.port} 1`
  const sentinel = await start(
    t,
    [monitor, 'sentinel down-after-milliseconds main 3000'],
    ['--sentinel'],
  )
  await until(async () => (await sentinel.call('sentinel', 'replicas', 'main')).includes('ok'))
  return outlast(t, 'Sentinel', [sentinel], async () => {
    await fail(primary, sentinel)
    const address = () => sentinel.call('sentinel', 'get-master-addr-by-name', 'main')
    await until(async () => (await address()).endsWith(String(replica.port)))
  })
}

const options = { skip: noRedis, timeout: 120_000 }
t.setTimeout(2 * options.timeout)
// The tests mostly wait for a failover.
t.jobs = 2

for (const [fault, signal] of Object.entries(SIGNALS)) {
  t.test(
    `all clients recover from a ${fault} primary under Sentinel`,
    { ...options },
    async (t) => {
      await underSentinel(t, (primary) => primary.signal(signal))
    },
  )

  t.test(`all clients recover from a ${fault} primary in a cluster`, { ...options }, async (t) => {
    const nodes: Server[] = []
    const busPort = await freePort()
    for (const bus of [busPort, await freePort(), await freePort(), await freePort()]) {
      const settings = ['cluster-enabled yes', `cluster-port ${bus}`, 'cluster-node-timeout 3000']
      nodes.push(await start(t, [...DATA, ...settings]))
    }
    const [primary, , , replica] = nodes
    // The tag {b} is in slot 3300, which belongs to the first node.
    for (const [at, range] of [
      [0, 5460],
      [5461, 10922],
      [10923, 16383],
    ].entries()) {
      await nodes[at].call('cluster', 'addslotsrange', ...range)
    }
    for (const node of nodes.slice(1))
      await node.call('cluster', 'meet', '127.0.0.1', primary.port, busPort)
    const id = await primary.call('cluster', 'myid')
    await until(async () => (await replica.call('cluster', 'replicate', id)) === 'OK')
    await until(() => isReplicating(replica))
    for (const node of nodes) {
      await until(async () => /state:ok/.test(await node.call('cluster', 'info')))
      await until(async () => /slave/.test(await node.call('cluster', 'nodes')))
    }
    await outlast(t, 'Cluster', nodes.slice(0, 3), async () => {
      primary.signal(signal)
      await until(async () => (await replica.call('role')).startsWith('master'))
    })
  })
}

t.test("the runbook's planned failover under Sentinel loses no call", { ...options }, async (t) => {
  const loads = await underSentinel(t, async (primary, sentinel) => {
    await primary.call('client', 'pause', 15_000, 'write')
    t.equal(await sentinel.call('sentinel', 'failover', 'main'), 'OK')
    await sleep(15_000)
  })
  t.same(
    loads.flatMap(({ repeated }) => repeated),
    [],
  )
})
