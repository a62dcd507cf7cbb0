// Compares UDP and TCP with hyperswarm. The hosts and a private DHT run in network namespaces, so
// this benchmark needs root, iproute2 and nftables.
import { withoutNamespaces } from '../test/support/namespace.js'
import { untilAgreed, untilSettled } from '../test/system/transports/views.js'
import { PrivateInternet } from '../test/system/transports/private-internet.js'
import { formatNumber, median, table } from './report.js'

const COLUMNS = { direct: 'UDP and TCP', swarm: 'Swarm', nat: 'Swarm behind NATs' }
const ROWS = {
  joinMs: 'A new member lists both peers (ms)',
  detectionMs: 'Both survivors detect a kill (ms)',
  sequential: 'Requests per second, one at a time',
  concurrent: 'Requests per second, 64 at a time',
}

async function measure(network, { rounds, seconds }) {
  const members = await network.startCluster()
  const samples = { joinMs: [], detectionMs: [], sequential: [], concurrent: [] }
  const rateWith = (callers) => members[0].run('measureRate', callers, 1_000 * seconds)
  await untilSettled(members)
  // The first run only warms up the processes.
  await rateWith(64)
  for (let round = 0; round < rounds; round++) {
    samples.concurrent.push(await rateWith(64))
    samples.sequential.push(await rateWith(1))
  }
  for (let round = 0; round < rounds; round++) {
    await members.pop().kill()
    samples.detectionMs.push(await untilAgreed(members))
    members.push(network.startMember(2, { id: `new${round}` }))
    await untilSettled(members)
    samples.joinMs.push((await members[2].run('seen')).joinMs)
  }
  return samples
}

export async function benchTransports({ rounds = 3, seconds = 0.5 } = {}) {
  const problem = withoutNamespaces()
  if (problem) throw new Error(`cannot run this benchmark, because ${problem}`)
  const results = {}
  for (const setting of Object.keys(COLUMNS)) {
    const cleanups = []
    try {
      const network = new PrivateInternet({ teardown: (step) => cleanups.unshift(step) }, setting)
      results[setting] = await measure(network, { rounds, seconds })
    } finally {
      for (const step of cleanups) await step()
    }
  }
  return results
}

export function describeTransports(results) {
  const cellsOf = (row) =>
    Object.keys(COLUMNS).map((name) => formatNumber(median(results[name][row])))
  return table('Three members with encryption keys', [
    ['Median', ...Object.values(COLUMNS)],
    ...Object.entries(ROWS).map(([row, label]) => [label].concat(cellsOf(row))),
  ])
}
