import t, { type Test } from 'tap'
import { HyperswarmAdapter } from '../../../lib/adapters/hyperswarm/index.js'
import { type Endpoint, parseEndpoint } from '../../../lib/base/endpoint.js'
import { joinIn } from '../../../lib/cluster/join.js'
import { type Cluster, type ClusterOptions, newKey } from '../../../lib/index.js'
import { type Transport, bindUdp } from '../../../lib/network/transport/index.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { MockSwarm } from '../../adapters/hyperswarm/mock-swarm.js'

/** The addresses of the open transports, and of all datagrams and connections that they were given. */
const bound = new Set<Endpoint>()
const contacted: Endpoint[] = []

/** Returns a transport that reports any address, but has no socket. */
async function unplugged(endpoint: Endpoint): Promise<Transport> {
  bound.add(endpoint)
  return {
    endpoint,
    failures: {
      sendsDropped: 0,
      sendsFailed: 0,
      socketErrors: 0,
      streamsRefused: 0,
      streamsUnopened: 0,
      droppedUnsealed: 0,
      droppedKey: 0,
      droppedReplay: 0,
      droppedDamaged: 0,
      droppedNetwork: 0,
    },
    start() {},
    admitOnly() {},
    send: (to) => void contacted.push(to),
    connect: (to) => Promise.reject(new Error(`not connected: ${contacted.push(to)}`)),
    close: async () => void bound.delete(endpoint),
  }
}

async function join(t: Test, options: ClusterOptions): Promise<Cluster> {
  const surroundings = { runtime: systemRuntime, bind: unplugged, checksums: true }
  const member = await joinIn(surroundings, { bind: '127.0.0.1:7946', ...options })
  t.teardown(() => member.close())
  return member
}

const wildcard = { bind: '0.0.0.0:7946', advertise: '127.0.0.1:7946' }
const inSwarm = (nat: boolean): ClusterOptions => {
  const { transport } = new HyperswarmAdapter(new MockSwarm() as never, new Uint8Array(32), nat)
  return { transport, bind: '127.0.0.1:0' }
}

const EXPOSED: [title: string, options: () => ClusterOptions, reason: RegExp][] = [
  ['on all addresses', () => wildcard, /listens on 0\.0\.0\.0:\d+/],
  ['on an IPv6 address', () => ({ bind: '[fd00::5]:7946' }), /listens on \[fd00/],
  ['with a custom transport', () => ({ ...wildcard, transport: unplugged }), /listens on 0\.0/],
  ['with a list of networks', () => ({ ...wildcard, networks: ['10.0.0.0/8'] }), /listens on/],
  ['behind a proxy', () => ({ advertise: '192.0.2.1:7946' }), /advertises 192\.0\.2\.1:7946/],
  ['in a swarm behind NAT', () => inSwarm(true), /is in a swarm/],
  ['in a swarm on loopback', () => inSwarm(false), /is in a swarm/],
]

for (const [title, options, reason] of EXPOSED) {
  t.test(`a member ${title} needs keys, or must accept the risk`, async (t) => {
    const error = await join(t, options()).catch((error) => error)
    t.match(error, { code: 'BAD_OPTION', message: reason })
    t.match(error.message, /^keys: .*'npx gyre keygen cluster.key'.*unencrypted: 'allow'/)
    t.match(error.message, "keys: readFileSync('cluster.key')")
    for (const [choice, isOpen, expected] of [
      [{ keys: newKey() }, false, []],
      [{ unencrypted: 'allow' }, true, []],
      [{ keys: newKey(), unencrypted: 'allow' }, true, ['open']],
    ] as const) {
      const events: unknown[] = []
      const warn = ({ event }: Record<string, unknown>): void => void events.push(event)
      const logger = { info() {}, warn, error() {} }
      const member = await join(t, { ...options(), ...choice, logger })
      t.same([member.status().open, events], [isOpen, expected], Object.keys(choice).join())
      await member.close()
    }
  })
}

t.test('a member on loopback needs no setting', async (t) => {
  for (const options of [{}, { bind: '[::1]:7946' }, { bind: '127.0.0.1:0', transport: bindUdp }]) {
    t.equal((await join(t, options)).status().open, false)
  }
})

t.test('a rejected member has contacted nobody, and frees its port', async (t) => {
  contacted.length = 0
  let announcements = 0
  const source = {
    find: async () => ({ endpoints: [parseEndpoint('10.0.0.6:7946')], failures: [] }),
    announce: () => (announcements++, () => {}),
  }
  await t.rejects(join(t, { bind: '10.0.0.5:7946', seeds: [source] }), { code: 'BAD_OPTION' })
  t.same([announcements, contacted, [...bound]], [0, [], []])
})
