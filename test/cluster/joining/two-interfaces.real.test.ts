import t, { type Test } from 'tap'
import { type ClusterOptions, type ClusterStatus, newKey } from '../../../lib/index.js'
import { type HostProcess, NamedHosts } from '../../support/named-hosts.js'
import { withoutNamespaces } from '../../support/namespace.js'
import { until } from '../../support/until.js'

// Three hosts with two interfaces each run the same program with the same options. The first
// interface leads nowhere, and has the same address on every host.

const skip = withoutNamespaces()
const TIMEOUT_MS = 60_000

/** Joins, and prints the status once its peers have confirmed that they can reach the member. */
const PROGRAM = `
  import { joinCluster } from 'gyre'
  const cluster = await joinCluster({ ...JSON.parse(process.argv[1]), minMembers: 3 })
  const timer = setInterval(() => {
    if (cluster.status().reached === undefined) return
    clearInterval(timer)
    console.log('status', JSON.stringify(cluster.status()))
  }, 50)`

async function checkFamily(
  t: Test,
  ips: readonly string[],
  { prefix, decoy }: { readonly prefix: number; readonly decoy: string },
  options: ClusterOptions,
): Promise<void> {
  const network = new NamedHosts(t)
  const all = { ...options, keys: newKey(), seeds: ['shop.test:7946'], joinTimeoutMs: TIMEOUT_MS }
  const command = [process.execPath, '--input-type=module', '-e', PROGRAM, JSON.stringify(all)]
  const hosts = []
  for (const ip of ips) hosts.push(await network.add({ addresses: [`${ip}/${prefix}`], decoy }))
  const members: HostProcess[] = hosts.map((host) => network.start(host, command))
  const allPrint = (pattern: RegExp): Promise<void> => {
    return until(() => members.every(({ output }) => pattern.test(output)), TIMEOUT_MS).catch(
      () => {
        throw new Error(
          `expected ${pattern}, got ${members.map(({ output }) => output).join('\n')}`,
        )
      },
    )
  }
  // The name does not exist yet, so no member can choose between its two addresses.
  await allPrint(/retrying.* on eth0, .* on wire/)
  // The name lags behind: the third host is missing, and must use its route to the other two.
  await network.publish('shop.test', ips.slice(0, 2))
  await allPrint(/^status .*\n/m)
  const expected = ips.map((ip) => (ip.includes(':') ? `[${ip}]:7946` : `${ip}:7946`))
  for (const { output } of members) {
    const status = JSON.parse(/^status (.*)/m.exec(output)![1]) as ClusterStatus
    t.same(status.members.map(({ endpoint }) => endpoint).toSorted(), expected)
    t.same([status.reached, status.faults], [{ datagrams: true, streams: true }, []])
  }
}

t.test('hosts with two interfaces form a cluster from one DNS name over IPv4', { skip }, (t) => {
  const ips = ['10.9.0.1', '10.9.0.2', '10.9.0.3']
  return checkFamily(t, ips, { prefix: 24, decoy: '10.1.0.2/24' }, { bind: '0.0.0.0:7946' })
})

t.test(
  'hosts with two interfaces also form a cluster over IPv6, and with the heartbeat thread',
  { skip },
  (t) => {
    const ips = ['fdaa::1', 'fdaa::2', 'fdaa::3']
    const options = { bind: '[::]:7946', thread: true }
    return checkFamily(t, ips, { prefix: 64, decoy: 'fd01::2/64' }, options)
  },
)
