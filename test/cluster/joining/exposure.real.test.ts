import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import t from 'tap'
import { HyperswarmAdapter } from '../../../lib/adapters/hyperswarm/index.js'
import { type ClusterOptions, newKey } from '../../../lib/index.js'
import { bindUdp } from '../../../lib/network/transport/index.js'
import { MockSwarm } from '../../adapters/hyperswarm/mock-swarm.js'
import { freePort } from '../../support/free-port.js'
import { join } from '../../support/real-cluster.js'

const wrapped: ClusterOptions['transport'] = (bind) => bindUdp(bind)
const wildcard = { bind: '0.0.0.0:0', advertise: '127.0.0.1:0' }
const inSwarm = (nat: boolean): ClusterOptions => {
  const { transport } = new HyperswarmAdapter(new MockSwarm() as never, new Uint8Array(32), nat)
  return { transport }
}

const EXPOSED: [title: string, options: () => ClusterOptions, reason: RegExp][] = [
  ['on all addresses', () => wildcard, /listens on 0\.0\.0\.0:\d+/],
  ['with a custom transport', () => ({ ...wildcard, transport: wrapped }), /listens on 0\.0/],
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
    for (const [choice, isOpen, expected] of [
      [{ keys: newKey() }, false, []],
      [{ unencrypted: 'allow' }, true, []],
      [{ keys: newKey(), unencrypted: 'allow' }, true, ['open']],
    ] as const) {
      const events: unknown[] = []
      const warn = ({ event }: Record<string, unknown>): void => void events.push(event)
      const logger = { info() {}, warn, error: warn }
      const member = await join(t, { ...options(), ...choice, logger })
      t.same([member.status().open, events], [isOpen, expected], Object.keys(choice).join())
      await member.close()
    }
  })
}

t.test('a member on loopback needs no setting', async (t) => {
  for (const options of [{}, { bind: 'localhost:0' }, { transport: wrapped }]) {
    t.equal((await join(t, options)).status().open, false)
  }
})

t.test('a refused member has not announced itself or joined, and frees its port', async (t) => {
  const seed = await join(t)
  const port = await freePort()
  let announcements = 0
  const source = {
    find: async () => ({ endpoints: [seed.self.endpoint], failures: [] }),
    announce: () => (announcements++, () => {}),
  }
  await t.rejects(join(t, { bind: `0.0.0.0:${port}`, seeds: [source] }), { code: 'BAD_OPTION' })
  t.same([announcements, seed.members.length], [0, 1])
  const socket = createSocket('udp4').bind(port, '127.0.0.1')
  await t.resolves(once(socket, 'listening'))
  socket.close()
})
