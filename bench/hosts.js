// Real `gyre agent` processes on hosts of their own, which are network namespaces on one bridge: how soon a killed
// process and an unplugged host are known to all. Needs root and iproute2. Where `npm run released` has built the
// first release, its hosts are unplugged in the same run.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { CLI_PATH } from './agent-process.js'
import { MemberProcess } from './member-process.js'
import { ProcessCluster } from './process-cluster.js'
import { median, percentile, table } from './report.js'

const RELEASE = '3a62dcc'
const RELEASED_MAIN = `.released/${RELEASE}/dist/lib/cli/main.js`

/** Runs commands of `ip`, in a namespace if one is named. */
function ip(commands, namespace) {
  const flags = namespace === undefined ? [] : ['-n', namespace]
  execFileSync('ip', [...flags, '-force', '-batch', '-'], { input: commands.join('\n') })
}

let networks = 0

/** Hosts on one bridge, each of which runs at most one agent. */
class Network {
  #hub = `gyre-bench-${process.pid}-${++networks}`
  #hosts
  #main

  constructor(count, main) {
    this.#main = main
    this.#hosts = Array.from({ length: count }, (_, i) => ({
      name: `${this.#hub}-${i}`,
      port: `port${i}`,
      address: `10.0.0.${i + 1}`,
      mac: `02:00:00:00:00:${(i + 1).toString(16).padStart(2, '0')}`,
      agent: undefined,
    }))
  }

  build() {
    ip(this.#names.map((name) => `netns add ${name}`))
    const wires = this.#hosts.flatMap(({ name, port, mac }) => [
      `link add ${port} type veth peer name wire address ${mac} netns ${name}`,
      `link set ${port} master hub up`,
    ])
    ip(['link add hub up type bridge', ...wires], this.#hub)
    // All namespaces share one table of 1,024 learnt neighbours, which 33 hosts would fill.
    const neighbours = this.#hosts.map(({ address, mac }) => {
      return `neigh add ${address} lladdr ${mac} dev wire nud permanent`
    })
    for (const { name, address } of this.#hosts) {
      const own = ['link set lo up', `address add ${address}/24 dev wire`, 'link set wire up']
      ip([...own, ...neighbours], name)
    }
  }

  get #names() {
    return [this.#hub, ...this.#hosts.map(({ name }) => name)]
  }

  start = (id, seed) => {
    const isFree = ({ agent }) => agent === undefined || agent.child.signalCode !== null
    const host = this.#hosts.find(isFree)
    ip([`link set ${host.port} master hub`], this.#hub)
    const flags = ['--id', id, '--bind', `${host.address}:7946`, ...(seed ? ['--seed', seed] : [])]
    const program = [process.execPath, this.#main, 'agent', '--json', ...flags]
    // Each would warn that it has no key.
    return (host.agent = new MemberProcess(
      id,
      'ip',
      ['netns', 'exec', host.name, ...program],
      'ignore',
    ))
  }

  /** From now on nothing reaches the agent's host, and nothing leaves it. */
  unplug = (agent) => {
    const { port } = this.#hosts.find((host) => host.agent === agent)
    ip([`link set ${port} nomaster`], this.#hub)
  }

  remove() {
    ip(this.#names.map((name) => `netns del ${name}`))
  }
}

/** Has `work` do something to a cluster of `nodes` hosts. It resolves with lists of times, by name. */
async function onHosts(nodes, main, work) {
  const network = new Network(nodes, main)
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
 * @param {{ nodes?: number, earlyKills?: number, kills?: number, pairs?: number, most?: number,
 *   masses?: number, few?: number, unplugs?: number }} sizes
 */
export async function benchHosts(sizes = {}) {
  const { nodes = 32, earlyKills = 40, kills = 100, pairs = 10 } = sizes
  const { most = 63, masses = 3, few = 16, unplugs = 30 } = sizes
  if (process.getuid?.() !== 0) throw new Error('only root may make network namespaces')
  const killed = await onHosts(nodes, CLI_PATH, async (cluster) => ({
    [`1 of ${nodes} killed, in the first minute`]: await cluster.measureDetection({
      rounds: earlyKills,
    }),
    [`1 of ${nodes} killed, later`]: await cluster.measureDetection({ rounds: kills }),
  }))
  const ofTwo = await onHosts(2, CLI_PATH, async (cluster) => ({
    '1 of 2 killed': await cluster.measureDetection({ rounds: pairs }),
  }))
  const ofMany = await onHosts(most, CLI_PATH, async (cluster) => ({
    // So many starts on few cores make all members slow to accuse, for some seconds.
    [`${most - 3} of ${most} killed`]: await cluster.measureDetection({
      rounds: masses,
      count: most - 3,
      restMs: 100 * most,
    }),
  }))
  const unplug = (title, main) => {
    return onHosts(few, main, async (cluster, network) => ({
      [title]: await cluster.measureDetection({ rounds: unplugs, remove: network.unplug }),
    }))
  }
  const unplugged = await Promise.all([
    unplug(`1 of ${few} unplugged`, CLI_PATH),
    existsSync(RELEASED_MAIN) ? unplug(`  the same with ${RELEASE}`, RELEASED_MAIN) : [],
  ])
  return [...killed, ...ofTwo, ...ofMany, ...unplugged.flat()]
}

export function describeHosts(rows) {
  return table('hosts of their own: known to the last survivor after', [
    ['', 'p50 ms', 'p99 ms', 'rounds', 'healthy declared dead'],
    ...rows.map(({ name, p50Ms, p99Ms, rounds, falseFaulty }) => {
      return [name, ...[p50Ms, p99Ms, rounds, falseFaulty].map((figure) => figure.toFixed(0))]
    }),
  ])
}
