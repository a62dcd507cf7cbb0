// Measures how quickly a killed process or a disconnected host is detected when each `gyre agent`
// runs on its own host. The hosts are network namespaces on one bridge, so this benchmark needs
// root and iproute2. If test/released/build.ts has built the first release, the disconnection test
// also runs against that release.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { CLI_PATH } from './agent-process.js'
import { MemberProcess } from './member-process.js'
import { ProcessCluster } from './process-cluster.js'
import { formatNumber, median, percentile, table } from './report.js'

const RELEASE = '3a62dcc'
const RELEASED_CLI_PATH = `.released/${RELEASE}/dist/lib/cli/main.js`

/** Runs a batch of `ip` commands, optionally inside a network namespace. */
function ip(commands, namespace) {
  const flags = namespace === undefined ? [] : ['-n', namespace]
  execFileSync('ip', [...flags, '-force', '-batch', '-'], { input: commands.join('\n') })
}

let networkCount = 0

/** A set of network namespaces that are connected by a bridge. Each runs at most one agent. */
class BridgedHosts {
  #bridgeNamespace = `gyre-bench-${process.pid}-${++networkCount}`
  #hosts
  #cliPath

  constructor(count, cliPath) {
    this.#cliPath = cliPath
    this.#hosts = Array.from({ length: count }, (_, i) => ({
      name: `${this.#bridgeNamespace}-${i}`,
      port: `port${i}`,
      address: `10.0.0.${i + 1}`,
      mac: `02:00:00:00:00:${(i + 1).toString(16).padStart(2, '0')}`,
      agent: undefined,
    }))
  }

  build() {
    ip(this.#names.map((name) => `netns add ${name}`))
    const links = this.#hosts.flatMap(({ name, port, mac }) => [
      `link add ${port} type veth peer name wire address ${mac} netns ${name}`,
      `link set ${port} master hub up`,
    ])
    ip(['link add hub up type bridge', ...links], this.#bridgeNamespace)
    // Use static ARP entries, because all namespaces share one table of 1,024 dynamic entries,
    // which 33 hosts would overflow.
    const neighbours = this.#hosts.map(({ address, mac }) => {
      return `neigh add ${address} lladdr ${mac} dev wire nud permanent`
    })
    for (const { name, address } of this.#hosts) {
      const setup = ['link set lo up', `address add ${address}/24 dev wire`, 'link set wire up']
      ip([...setup, ...neighbours], name)
    }
  }

  get #names() {
    return [this.#bridgeNamespace, ...this.#hosts.map(({ name }) => name)]
  }

  start = (id, seed) => {
    const isFree = ({ agent }) => agent === undefined || agent.child.signalCode !== null
    const host = this.#hosts.find(isFree)
    ip([`link set ${host.port} master hub`], this.#bridgeNamespace)
    const flags = ['--id', id, '--bind', `${host.address}:7946`, ...(seed ? ['--seed', seed] : [])]
    // The first release starts without a key, and does not know this flag.
    if (this.#cliPath === CLI_PATH) flags.push('--unencrypted', 'allow')
    const program = [process.execPath, this.#cliPath, 'agent', '--json', ...flags]
    return (host.agent = new MemberProcess(
      id,
      'ip',
      ['netns', 'exec', host.name, ...program],
      'ignore',
    ))
  }

  /**
   * Detaches the agent's host from the bridge, which drops all of its traffic in both directions.
   */
  unplug = (agent) => {
    const { port } = this.#hosts.find((host) => host.agent === agent)
    ip([`link set ${port} nomaster`], this.#bridgeNamespace)
  }

  remove() {
    ip(this.#names.map((name) => `netns del ${name}`))
  }
}

/**
 * Starts a cluster of `nodes` hosts and summarises the detection times that `work` returns. `work`
 * must resolve with an object that maps each label to a list of times.
 */
async function measureOnHosts(nodes, cliPath, work) {
  const network = new BridgedHosts(nodes, cliPath)
  const cluster = new ProcessCluster(network.start)
  try {
    network.build()
    await cluster.growTo(nodes)
    const lists = Object.entries(await work(cluster, network))
    return lists.map(([name, times]) => ({
      name,
      rounds: times.length,
      p50Ms: median(times),
      p99Ms: percentile(times, 0.99),
      falseFaulty: cluster.falseFaulty,
    }))
  } finally {
    await cluster.stop()
    network.remove()
  }
}

/**
 * @param {{ nodes?: number, earlyKills?: number, kills?: number, pairs?: number, massNodes?: number,
 *   massKills?: number, unplugNodes?: number, unplugs?: number }} sizes
 */
export async function benchHosts(sizes = {}) {
  const { nodes = 32, earlyKills = 40, kills = 100, pairs = 10 } = sizes
  const { massNodes = 63, massKills = 3, unplugNodes = 16, unplugs = 30 } = sizes
  if (process.getuid?.() !== 0)
    throw new Error('cannot create network namespaces; run this benchmark as root')
  const killed = await measureOnHosts(nodes, CLI_PATH, async (cluster) => ({
    [`1 of ${nodes} processes killed, in a new cluster`]: await cluster.measureDetection({
      rounds: earlyKills,
    }),
    [`1 of ${nodes} processes killed`]: await cluster.measureDetection({ rounds: kills }),
  }))
  const pairKilled = await measureOnHosts(2, CLI_PATH, async (cluster) => ({
    '1 of 2 processes killed': await cluster.measureDetection({ rounds: pairs }),
  }))
  const massKilled = await measureOnHosts(massNodes, CLI_PATH, async (cluster) => ({
    // Wait between rounds, because starting this many processes on a few cores slows down failure
    // detection for several seconds.
    [`${massNodes - 3} of ${massNodes} processes killed`]: await cluster.measureDetection({
      rounds: massKills,
      count: massNodes - 3,
      restMs: 100 * massNodes,
    }),
  }))
  const unplug = (title, cliPath) => {
    return measureOnHosts(unplugNodes, cliPath, async (cluster, network) => ({
      [title]: await cluster.measureDetection({ rounds: unplugs, remove: network.unplug }),
    }))
  }
  const unplugged = await Promise.all([
    unplug(`1 of ${unplugNodes} hosts disconnected`, CLI_PATH),
    existsSync(RELEASED_CLI_PATH)
      ? unplug(`1 of ${unplugNodes} hosts disconnected, first release`, RELEASED_CLI_PATH)
      : [],
  ])
  return [...killed, ...pairKilled, ...massKilled, ...unplugged.flat()]
}

export function describeHosts(rows) {
  return table('Time until every survivor has detected the failure', [
    ['Failure', 'Median (ms)', 'p99 (ms)', 'Trials', 'Healthy members declared faulty'],
    ...rows.map(({ name, p50Ms, p99Ms, rounds, falseFaulty }) => {
      return [name, ...[p50Ms, p99Ms, rounds, falseFaulty].map((value) => formatNumber(value))]
    }),
  ])
}
