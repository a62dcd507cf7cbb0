import t from 'tap'
import { type Endpoint, parseEndpoint, splitEndpoint } from '../../../lib/base/endpoint.js'
import { GyreError } from '../../../lib/base/error.js'
import { AddressChooser } from '../../../lib/cluster/joining/address-chooser.js'
import {
  type ClusterOptions,
  resolveSettings,
} from '../../../lib/cluster/joining/cluster-options.js'
import type { HostNetwork } from '../../../lib/cluster/joining/host-network.js'
import type { Discovery } from '../../../lib/membership/discovery/index.js'
import { type Runtime, systemRuntime } from '../../../lib/runtime/index.js'

// Chooses addresses on imaginary machines, in virtual time.

type Interfaces = Readonly<Record<string, readonly string[]>>

const LO = { lo: ['127.0.0.1', '::1'] }
const ONE = { ...LO, eth0: ['10.1.0.5', 'fe80::5'] }
const TWO = { ...LO, eth0: ['172.17.0.5'], eth1: ['10.1.0.5'] }
const DUAL = { ...LO, eth0: ['10.1.0.5', 'fd01::5', 'fe80::5'] }
const FARGATE = { ...LO, eth0: ['169.254.172.2'], eth1: ['10.1.0.5'] }
const ALIASED = { ...LO, 'eth0.7': ['10.1.0.5', '10.1.0.6'], 'eth0.8': ['fe80::5'] }

const NAMES: Readonly<Record<string, readonly string[]>> = {
  localhost: ['::1', '127.0.0.1'],
  debian: ['127.0.1.1', '10.1.0.5'],
  all: ['10.1.0.4', '10.1.0.5', '10.1.0.6'],
  nat: ['192.0.2.1', '2001:db8::1'],
  balancer: ['192.0.2.1', '192.0.2.2'],
}

/** A machine that has a route to an address if it has an address with the same first five characters. */
function networkOf(interfaces: Interfaces): HostNetwork {
  const local = Object.entries(interfaces).flatMap(([interfaceName, ips]) => {
    return ips.map((ip) => ({ ip, interfaceName }))
  })
  return {
    addresses: () => local,
    resolve: async (name) => NAMES[name] ?? Promise.reject({ code: 'ENOTFOUND' }),
    sourceFor: async (seed) => {
      return local.find(({ ip }) => splitEndpoint(seed).ip.startsWith(ip.slice(0, 5)))?.ip
    },
  }
}

/** A source that fails for the first `failures` lookups, and then returns the endpoints. */
function late(failures: number, ...endpoints: string[]): Discovery {
  return {
    find: async () =>
      failures-- > 0
        ? { endpoints: [], failures: [new GyreError('SEED_UNRESOLVED', 'seed web: not found')] }
        : { endpoints: endpoints.map(parseEndpoint), failures: [] },
  }
}

/** Returns `BOUND as ADVERTISED` or the error message, with the time taken and the warnings. */
async function choose(interfaces: Interfaces, options: ClusterOptions) {
  let ms = 0
  const after: Runtime['after'] = (delay, callback) => {
    ms += delay
    queueMicrotask(callback)
    return () => {}
  }
  const runtime = { ...systemRuntime, now: () => ms, after }
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  try {
    const chooser = new AddressChooser(
      resolveSettings(options),
      runtime,
      warn,
      networkOf(interfaces),
    )
    const bound = (await chooser.toBind()).replace(/:0$/, ':4000') as Endpoint
    return { result: `${bound} as ${await chooser.toAdvertise(bound)}`, ms, warnings }
  } catch (error) {
    return { result: (error as Error).message, ms, warnings }
  }
}

t.test("a member's own address", async (t) => {
  t.test('is chosen without delay if the options and the seeds determine it', async (t) => {
    const [any4, any6] = ['0.0.0.0:1', '[::]:1']
    // oxfmt-ignore
    const cases: [string, Interfaces, ClusterOptions, string][] = [
      ['the default is loopback', TWO, { seeds: ['10.1.0.9:1'] }, '127.0.0.1:4000 as 127.0.0.1:4000'],
      ['IPv4 in brackets', TWO, { bind: '[10.1.0.5]:1' }, '10.1.0.5:1 as 10.1.0.5:1'],
      ['IPv6 without brackets', DUAL, { bind: 'fd01::5:1' }, '[fd01::5]:1 as [fd01::5]:1'],
      ['the route to a seed', TWO, { bind: any4, seeds: ['10.1.0.9:1'] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['a remote seed before a loopback seed', TWO, { bind: any4, seeds: ['127.0.0.1:2', '10.1.0.9:1'] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['the own address among the seeds', TWO, { bind: any4, seeds: ['172.17.0.9:1', '10.1.0.5:1'] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['the lowest of several own addresses among the seeds', TWO, { bind: any4, seeds: ['172.17.0.5:1', '10.1.0.5:1'] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['only loopback seeds', TWO, { bind: any4, seeds: ['127.0.0.1:2'] }, '0.0.0.0:1 as 127.0.0.1:1'],
      ['only IPv6 loopback seeds', TWO, { bind: any6, seeds: ['[::1]:2'] }, '[::]:1 as [::1]:1'],
      ['a loopback seed that is the member itself', ONE, { bind: any4, seeds: ['127.0.1.1:1'] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['a loopback seed and an unresolved seed', ONE, { bind: any4, seeds: ['127.0.0.1:2', late(9)] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['the only address, without seeds', ONE, { bind: '0.0.0.0:0' }, '0.0.0.0:4000 as 10.1.0.5:4000'],
      ['the only address, if no seed resolves', ONE, { bind: any6, seeds: [late(9)] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['never a link-local address', FARGATE, { bind: any4, seeds: [late(9)] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['a machine without a network', LO, { bind: any4 }, '0.0.0.0:1 as 127.0.0.1:1'],
      ['[::] with IPv4 seeds', DUAL, { bind: any6, seeds: ['192.0.2.9:1'] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['[::] with seeds of both families', DUAL, { bind: any6, seeds: ['10.1.0.9:1', '[fd01::9]:1'] }, '[::]:1 as [fd01::5]:1'],
      ['0.0.0.0 with seeds of both families', DUAL, { bind: any4, seeds: ['[fd01::9]:1', '10.1.0.9:1'] }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['[::] with an advertised IPv4 address', DUAL, { bind: any6, advertise: '192.0.2.1:2' }, '0.0.0.0:1 as 192.0.2.1:2'],
      ['[::] with a custom transport', DUAL, { bind: any6, transport: () => Promise.reject() }, '[::]:1 as [fd01::5]:1'],
      ['an interface', TWO, { bind: 'eth1:1' }, '10.1.0.5:1 as 10.1.0.5:1'],
      ['an interface with a link-local address', FARGATE, { bind: 'eth0:1' }, '169.254.172.2:1 as 169.254.172.2:1'],
      ['an interface whose name has spaces', { 'Ethernet 2': ['10.1.0.5'] }, { bind: 'Ethernet 2:1' }, '10.1.0.5:1 as 10.1.0.5:1'],
      ['a dual-stack interface', DUAL, { bind: 'eth0:1' }, '10.1.0.5:1 as 10.1.0.5:1'],
      ['a dual-stack interface with IPv6 seeds', DUAL, { bind: 'eth0:1', seeds: ['[fd01::9]:1'] }, '[fd01::5]:1 as [fd01::5]:1'],
      ['an IPv4 network', TWO, { bind: '10.0.0.0/8:1' }, '10.1.0.5:1 as 10.1.0.5:1'],
      ['an IPv6 network', DUAL, { bind: '[fd01::/16]:1' }, '[fd01::5]:1 as [fd01::5]:1'],
      ['an advertised network', DUAL, { bind: any6, advertise: 'fd01::/16:0' }, '[::]:1 as [fd01::5]:1'],
      ['an advertised interface', DUAL, { bind: any4, advertise: 'eth0:2' }, '0.0.0.0:1 as 10.1.0.5:2'],
      ['localhost', DUAL, { bind: 'localhost:1', seeds: [late(9)] }, '127.0.0.1:1 as 127.0.0.1:1'],
      ['a name with a loopback address', ONE, { bind: 'debian:1' }, '10.1.0.5:1 as 10.1.0.5:1'],
      ['a name for all copies', ONE, { bind: any4, advertise: 'all:1' }, '0.0.0.0:1 as 10.1.0.5:1'],
      ['a name for the address of a NAT router', ONE, { bind: any4, advertise: 'nat:2' }, '0.0.0.0:1 as 192.0.2.1:2'],
    ]
    for (const [label, interfaces, options, result] of cases) {
      t.same(await choose(interfaces, options), { result, ms: 0, warnings: [] }, label)
    }
  })

  t.test('is chosen as soon as a seed resolves, with one warning', async (t) => {
    t.match(await choose(TWO, { bind: '0.0.0.0:1', seeds: [late(3, '10.1.0.9:1')] }), {
      result: '0.0.0.0:1 as 10.1.0.5:1',
      warnings: { length: 1, 0: /^retrying for up to 30000 ms: bind: .*seed web: not found/ },
    })
    const { result } = await choose(DUAL, { bind: 'eth0:1', seeds: [late(3, '[fd01::9]:1')] })
    t.equal(result, '[fd01::5]:1 as [fd01::5]:1', 'the address family is not guessed')
  })

  t.test('is not guessed: the error lists the candidates', async (t) => {
    const both = '172.17.0.5 on eth0, 10.1.0.5 on eth1'
    const own = '127.0.0.1 on lo, ::1 on lo, 10.1.0.5 on eth0$'
    const bind = '0.0.0.0:1'
    // oxfmt-ignore
    const cases: [Interfaces, ClusterOptions, string, number][] = [
      [TWO, { bind }, `^bind: cannot choose .* matches ${both} .there are no seeds`, 0],
      [TWO, { bind, seeds: [late(Infinity)] }, `${both} .seed web: not found`, 2_500],
      [TWO, { bind, seeds: [late(0)] }, both, 2_500],
      [TWO, { bind, seeds: ['172.17.0.9:1', '10.1.0.9:1'] }, `${both} .the seeds do not`, 0],
      [DUAL, { bind: '[::]:1' }, 'fd01::5 on eth0, 10.1.0.5 on eth0 ', 0],
      [DUAL, { bind, seeds: ['[fd01::9]:1'] }, 'only on IPv4.* bind to \\[::\\]:1 instead', 0],
      [LO, { bind, seeds: ['10.1.0.9:1'] }, 'no address that other hosts can reach', 2_500],
      [ALIASED, { bind: 'eth0.7:1' }, '"eth0.7" matches 10.1.0.5 on eth0.7, 10.1.0.6 on', 0],
      [ALIASED, { bind: 'eth0.8:1' }, '"eth0.8" does not match any usable address', 0],
      [ONE, { bind: 'eht0:1' }, `^bind: "eht0" is neither an interface .*ENOTFOUND.*${own}`, 0],
      [ONE, { bind, advertise: 'web-0.web:1' }, '^advertise: "web-0.web" is neither', 2_500],
      [ONE, { bind: 'nat:1' }, `"nat" does not match any usable address.*${own}`, 0],
      [ONE, { bind, advertise: 'fd00::/8:1' }, 'does not match any usable IPv4 address', 0],
      [ONE, { bind, advertise: 'balancer:1' }, 'matches 192.0.2.1, 192.0.2.2 ', 0],
    ]
    for (const [interfaces, options, pattern, expectedMs] of cases) {
      const { result, ms } = await choose(interfaces, { ...options, joinTimeoutMs: 2_500 })
      t.match(result, new RegExp(pattern))
      t.equal(ms, expectedMs, `the error arrives after the expected delay: ${pattern}`)
    }
  })

  t.test('is no longer looked for once the join is aborted', async (t) => {
    const signal = AbortSignal.abort(new Error('stopped'))
    const { result } = await choose(TWO, { bind: '0.0.0.0:1', seeds: [late(9)], signal })
    t.equal(result, 'stopped')
  })

  t.test("must be well-formed, or the error gives the option's name", async (t) => {
    const wrong = ['', 'eth0', ':1', '10.0.0:1', 'eth0:65536', '10.0.0.0/33:1', '10.0.0.0/8']
    for (const text of [...wrong, '10.0.0.0/8:65536', 'http://web:1', 'fd00::1', 7 as never]) {
      for (const option of ['bind', 'advertise']) {
        const message = new RegExp(`^${option}: expected ip:port`)
        t.throws(() => resolveSettings({ [option]: text }), { code: 'BAD_ENDPOINT', message })
      }
    }
  })
})

t.test('the address that a database sees decides, unless the seeds do', async (t) => {
  const chosen = async (bind, ownIp, ...endpoints) => {
    const seeds = [{ find: async () => ({ endpoints, failures: [], ownIp }) }]
    return (await choose(TWO, { bind, seeds })).result
  }
  for (const bind of ['0.0.0.0:7946', '0.0.0.0/0:7946']) {
    t.match(await chosen(bind, '10.1.0.5'), / as 10.1.0.5:7946$/)
    t.match(await chosen(bind, '10.1.0.5', '172.17.0.9:7946'), / as 172.17.0.5:7946$/)
    t.match(await chosen(bind, '192.0.2.1'), /cannot choose/, 'a proxy hides the address')
  }
})
