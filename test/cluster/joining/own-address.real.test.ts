import { createSocket, Socket } from 'node:dgram'
import { once } from 'node:events'
import os from 'node:os'
import t from 'tap'
import { parseEndpoint, splitEndpoint } from '../../../lib/base/endpoint.js'
import { run } from '../../../lib/cli/dispatch.js'
import { joinIn } from '../../../lib/cluster/index.js'
import { systemNetwork } from '../../../lib/cluster/joining/host-network.js'
import { joinCluster, type GyreError, newKey } from '../../../lib/index.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { bindUdp } from '../../../lib/network/transport/index.js'
import { simulate } from '../../../sim/index.js'
import { FakeTerminal } from '../../cli/terminal.js'
import { join } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'

// Chooses addresses on this machine's loopback interface. test/cluster/joining/two-interfaces.real.test.ts uses several
// hosts.

const keys = newKey()

t.test('a wildcard, an interface, a network and a host name all lead to one cluster', async (t) => {
  const first = await join(t, { keys, bind: '[127.0.0.1]:0' })
  const seeds = [first.self.endpoint]
  const { interfaceName } = systemNetwork.addresses().find(({ ip }) => ip === '127.0.0.1')!
  const hosts = ['0.0.0.0', '[::]', interfaceName, '127.0.0.0/8', 'localhost']
  const all = await Promise.all(hosts.map((host) => join(t, { keys, seeds, bind: `${host}:0` })))
  await until(() => all.every(({ members }) => members.length === 6))
  t.same(new Set(all.map(({ self }) => splitEndpoint(self.endpoint).ip)), new Set(['127.0.0.1']))
  await until(() => all.every((one) => one.status().reached !== undefined))
  for (const one of all) t.same(one.status().reached, { datagrams: true, streams: true })
})

t.test('the route to a seed is looked up without failing the join', async (t) => {
  t.equal(await systemNetwork.sourceFor(parseEndpoint('127.0.0.1:9')), '127.0.0.1')
  t.capture(Socket.prototype, 'connect', function (this: Socket) {
    process.nextTick(() => this.emit('error', new Error('ENETUNREACH')))
  })
  t.equal(await systemNetwork.sourceFor(parseEndpoint('[::1]:9')), undefined)
})

t.test('a sandbox that hides the interfaces is named in the error', async (t) => {
  t.capture(os, 'networkInterfaces', () => {
    throw Object.assign(new Error('denied'), { code: 'EACCES' })
  })
  const message = /^bind: cannot list the network interfaces \(EACCES/
  await t.rejects(joinCluster({ bind: 'eth0:0' }), { code: 'BAD_OPTION', message })
})

t.test('a member that waits for its seeds warns, can be aborted, and frees its port', async (t) => {
  const addresses = ['10.0.0.5', '10.1.0.5'].map((ip, i) => ({ ip, interfaceName: `eth${i}` }))
  t.capture(systemNetwork, 'addresses', () => addresses)
  const free = await bindUdp(parseEndpoint('0.0.0.0:0'))
  await free.close()
  const control = new AbortController()
  const warnings: string[] = []
  const warn = (_fields: object, message: string): void => {
    warnings.push(message)
    control.abort()
  }
  const joining = joinCluster({
    keys,
    bind: free.endpoint,
    seeds: [{ find: async () => ({ endpoints: [], failures: [] }) }],
    logger: { info() {}, warn, error: warn },
    signal: control.signal,
  })
  await t.rejects(joining, { code: 'ABORTED' })
  t.match(warnings, [/retrying for up to \d+ ms: bind: .*10.0.0.5 on eth0, 10.1.0.5 on eth1/])
  const socket = createSocket('udp4').bind(splitEndpoint(free.endpoint).port)
  await t.resolves(once(socket, 'listening'))
  socket.close()
})

/** Joins with a transport that connects to nothing, on a machine that has the given addresses. */
async function joinIsolated(bind: string, seeds: (port: number) => string[], addresses: string[]) {
  const bound = await bindUdp(parseEndpoint(bind))
  const tried: string[] = []
  bound.connect = (to) => Promise.reject(new Error(`not connected: ${tried.push(to)}`))
  const cluster = await joinIn(
    { runtime: { ...systemRuntime, addresses: () => addresses }, bind: async () => bound },
    { keys, advertise: '127.0.0.1:0', seeds: seeds(splitEndpoint(bound.endpoint).port) },
  )
  const faults: GyreError[] = []
  cluster.on('fault', (error) => void faults.push(error))
  return { cluster, tried, faults }
}

t.test('a member on loopback warns if a seed is on another host', async (t) => {
  for (const [seed, wildcard] of [
    ['10.0.0.9:7946', '0.0.0.0:7946'],
    ['[fd00::9]:7946', '[::]:7946'],
  ]) {
    const { cluster } = await joinIsolated('127.0.0.1:0', () => ['10.0.0.5:1', seed], ['10.0.0.5'])
    t.teardown(() => cluster.close())
    await until(() => cluster.faults.length > 0)
    const sentence = `this member is on the loopback address ${cluster.self.endpoint}, but its seed ${seed} is on another host, which cannot reach that address; set bind (or --bind) to ${wildcard} or to a network address of this machine`
    t.same(cluster.faults, [{ code: 'NOT_REACHED', member: cluster.id, sentence }])
    t.equal(cluster.status().troubles.find(({ code }) => code === 'ALONE')?.help, sentence)
  }
})

t.test(
  "a single instance does not mistake its host's other addresses for missing members",
  async (t) => {
    const own = ['10.0.0.5', 'fd00::5']
    const cases: [string, (port: number) => string[], number][] = [
      ['127.0.0.1:0', (port) => [`127.0.0.1:${port}`, `[::1]:${port}`, `[fd00::5]:${port}`], 0],
      ['0.0.0.0:0', (port) => [`127.0.1.1:${port}`, `10.0.0.5:${port}`, `[fd00::5]:${port}`], 0],
      // Another process can listen on these addresses.
      ['127.0.0.1:0', (port) => [`10.0.0.5:${port}`, '[fd00::5]:1', `[fd00::6]:${port}`], 3],
    ]
    for (const [bind, seeds, others] of cases) {
      const { cluster, tried } = await joinIsolated(bind, seeds, own)
      t.same([new Set(tried).size, cluster.alone], [others, others > 0], `${bind}: ${seeds(7_946)}`)
      await cluster.close()
    }
  },
)

t.test('gyre doctor accepts the same addresses as the agent', async (t) => {
  const { self } = await join(t)
  const examine = async (bind: string): Promise<string> => {
    const terminal = new FakeTerminal()
    const code = await run(['doctor', '--bind', bind, '--seed', self.endpoint], terminal)
    return [code, ...terminal.lines, ...terminal.errors].join('\n')
  }
  t.match(await examine('127.0.0.0/8:0'), /127.0.0.1:0 is available/)
  t.match(await examine('203.0.113.0/24:0'), /^1\n.*--bind: "203.0.113.0\/24" does not match/)
})

t.test('a simulation ignores the addresses of the real network', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const options = [
      { bind: '[::]:7946', seeds: ['api.internal:7946'] },
      { bind: 'eth7:7946', advertise: '10.9.0.0/16:7946', seeds: ['api.internal:7946'] },
      { seeds: ['local:shop'] },
    ]
    const all = await Promise.all(
      options.map((one, i) => world.node(i).run(() => joinCluster({ ...one, minMembers: 3 }))),
    )
    t.same(
      all.map(({ self }) => self.endpoint),
      ['10.0.0.0:7946', '10.0.0.1:7946', '10.0.0.2:7946'],
    )
  })
})
