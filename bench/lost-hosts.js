// Measures how quickly all survivors detect that one host, or a third of the hosts, has been disconnected.
// The hosts are network namespaces, so this benchmark needs root and iproute2. gyre runs with `keys`.
// memberlist is measured in the same run if it is installed, without encryption.
import { randomBytes } from 'node:crypto'
import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { CLI_PATH } from './agent-process.js'
import { agentOnHost, BridgedHosts } from './bridged-hosts.js'
import { formatRuns } from './entities/runs.js'
import { buildMemberlist } from './memberlist/build.js'
import { ProcessCluster } from './process-cluster.js'
import { formatNumber, table } from './report.js'

const ZONES = 3

async function measureSystem({ nodes, lost, trials, restSeconds }, commandOf) {
  const network = new BridgedHosts(nodes, commandOf)
  const cluster = new ProcessCluster(network.start)
  try {
    network.build()
    await cluster.growTo(nodes)
    const timesMs = await cluster.measureDetection({
      rounds: trials,
      count: lost,
      remove: network.unplug,
      restMs: 1_000 * restSeconds,
    })
    return { timesMs: timesMs.map(Math.round), falseFaulty: cluster.falseFaulty }
  } finally {
    await cluster.stop()
    network.remove()
  }
}

export const benchLostHost = ({ nodes = 32, trials = 15, restSeconds = 3 } = {}) =>
  benchLostHosts({ nodes, lost: 1, trials, restSeconds })

export const benchLostZone = ({ nodes = 30, trials = 7, restSeconds = 10 } = {}) =>
  benchLostHosts({ nodes, lost: Math.floor(nodes / ZONES), trials, restSeconds })

async function benchLostHosts(sizes) {
  const { nodes, lost, trials } = sizes
  using folder = mkdtempDisposableSync(join(tmpdir(), 'gyre-lost-zone-'))
  const keyFile = join(folder.path, 'cluster.key')
  writeFileSync(keyFile, randomBytes(32).toString('base64'), { mode: 0o600 })
  const peer = await buildMemberlist()
  // memberlist gets fewer trials, so that both systems finish at about the same time.
  const peerSizes = { ...sizes, trials: Math.ceil((2 * trials) / 3) }
  const peerCommand = (id, address, seed) => [peer.program, id, address].concat(seed ?? [])
  try {
    const [gyre, memberlist] = await Promise.all([
      measureSystem(sizes, agentOnHost(CLI_PATH, ['--key-file', keyFile])),
      peer && measureSystem(peerSizes, peerCommand),
    ])
    return { nodes, lost, gyre, memberlist: peer && { ...memberlist, version: peer.version } }
  } finally {
    if (peer !== undefined) rmSync(dirname(peer.program), { recursive: true })
  }
}

export function describeLostHosts({ nodes, lost, gyre, memberlist }) {
  const row = (label, format) => [label, format(gyre), memberlist ? format(memberlist) : '–']
  return table(`${lost} of ${nodes} hosts disconnected, with \`keys\` for gyre`, [
    ['Measurement', 'gyre', `memberlist ${memberlist?.version ?? ''}, unencrypted`],
    row('Every survivor has detected the loss (ms)', ({ timesMs }) => formatRuns(timesMs)),
    row('Trials', ({ timesMs }) => formatNumber(timesMs.length)),
    row('Healthy members declared faulty', ({ falseFaulty }) => formatNumber(falseFaulty)),
  ])
}
