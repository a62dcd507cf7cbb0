// Measures how quickly a killed process or a disconnected host is detected when each `gyre agent`
// runs on its own host. The hosts are network namespaces on one bridge, so this benchmark needs
// root and iproute2. If test/released/build.ts has built the first release, the disconnection test
// also runs against that release.
import { existsSync } from 'node:fs'
import { CLI_PATH } from './agent-process.js'
import { agentOnHost, BridgedHosts } from './bridged-hosts.js'
import { ProcessCluster } from './process-cluster.js'
import { formatNumber, median, percentile, table } from './report.js'

const RELEASE = '3a62dcc'
const RELEASED_CLI_PATH = `.released/${RELEASE}/dist/lib/cli/main.js`

/**
 * Starts a cluster of `nodes` hosts and summarises the detection times that `work` returns. `work`
 * must resolve with an object that maps each label to a list of times.
 */
async function measureOnHosts(nodes, cliPath, work) {
  // The first release starts without a key, and does not know this flag.
  const flags = cliPath === CLI_PATH ? ['--unencrypted', 'allow'] : []
  const network = new BridgedHosts(nodes, agentOnHost(cliPath, flags))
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
