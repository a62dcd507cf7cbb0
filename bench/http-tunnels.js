// Measures the delay of ring requests beside forwarded downloads. Tunnels share one connection with those
// requests, so each download can delay them. Run `npm run build` first. It needs `unshare`, `nft` and `tc`.
//
//     node bench/http-tunnels.js
import { execFileSync, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { newKey } from 'gyre'
import { canCreateNamespace, runInNamespace } from './network-namespace.js'
import { formatNumber, median, printTables, sleep, table } from './report.js'

const DURATION_MS = 20_000
const PEER_PORT = 7947
/** The members share the limited device, whereas the clients use Unix sockets. */
const LIMIT_LINK =
  'ip link set lo mtu 1500 gso_max_segs 1; tc qdisc add dev lo root tbf rate 20mbit burst 32k latency 50ms'
const BLOCK_PORT = `nft 'add table ip bench; add chain ip bench input { type filter hook input priority 0; }; add rule ip bench input tcp dport ${PEER_PORT} reject'`

async function startMember(settings) {
  const child = fork(
    new URL('children/http-tunnel-member.js', import.meta.url),
    [JSON.stringify(settings)],
    {
      execArgv: [],
    },
  )
  const ask = async (command, argument) => {
    child.send({ command, argument })
    return (await once(child, 'message'))[0]
  }
  await once(child, 'message')
  return { ask, stop: () => child.disconnect() }
}

/** Runs in a network namespace of its own. */
export async function measure({ downloads, isBlocked }) {
  execFileSync('sh', ['-ec', isBlocked ? `${LIMIT_LINK}; ${BLOCK_PORT}` : LIMIT_LINK])
  const folder = mkdtempSync(join(tmpdir(), 'gyre-tunnels-'))
  const socketPath = join(folder, 'from.sock')
  const shared = { keys: newKey(), seeds: ['127.0.0.1:7001'] }
  const owner = await startMember({ ...shared, id: 'owner', port: 7001, peerPort: PEER_PORT })
  const from = await startMember({ ...shared, id: 'from', port: 7002, socketPath })
  const key = await from.ask('findKey', 'owner')
  const received = Array.from({ length: downloads }, () => 0)
  let broken = 0
  const requests = received.map((_, index) =>
    get({ socketPath, path: `/${key}`, agent: false }, (response) => {
      response.on('data', (chunk) => (received[index] += chunk.length)).on('error', () => broken++)
      if (response.statusCode !== 200) broken++
    }),
  )
  await sleep(3_000)
  const [before, startedAt] = [received.reduce((sum, bytes) => sum + bytes), performance.now()]
  const calls = await from.ask('timeRequests', { key, durationMs: DURATION_MS })
  const bytes = received.reduce((sum, more) => sum + more) - before
  const megabits = (8 * bytes) / (performance.now() - startedAt) / 1_000
  const reports = await Promise.all([owner, from].map(({ ask }) => ask('report')))
  const result = { ...calls, broken, megabits, reports }
  for (const request of requests) request.on('error', () => {}).destroy()
  for (const member of [owner, from]) member.stop()
  rmSync(folder, { recursive: true })
  return result
}

async function rowOf(downloads, isBlocked) {
  const result = await runInNamespace(import.meta.url, 'measure', { downloads, isBlocked })
  const { delaysMs, failed, broken, megabits, reports } = result
  if (reports[1].usesTunnels !== isBlocked) throw new Error('the downloads took the wrong path')
  const accused = reports.flatMap((report) => report.accusations).join(', ') || 'none'
  const figures = [median(delaysMs), Math.max(...delaysMs), failed, broken, megabits]
  const name = `${downloads} through ${isBlocked ? 'tunnels' : 'the peer port'}`
  return [name, ...figures.map((figure) => formatNumber(figure)), accused]
}

if (process.argv[1] === import.meta.filename) {
  if (!(await canCreateNamespace())) throw new Error('this user cannot create a network namespace')
  const rows = []
  for (const downloads of [1, 32]) {
    rows.push(...(await Promise.all([rowOf(downloads, false), rowOf(downloads, true)])))
  }
  const head = ['Downloads', 'Median (ms)', 'Longest (ms)', 'Failed', 'Broken downloads', 'Mbit/s']
  printTables(table('Ring requests beside downloads', [[...head, 'Accusations'], ...rows]))
}
