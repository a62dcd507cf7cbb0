// Measures the overhead of running `gyre agent` as a sidecar in front of a Python service. The
// rounds alternate between direct requests, requests through the agent, and requests through a
// minimal proxy. About half of the agent's time is spent on the two additional messages that any
// proxied request needs.
import { execFile, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { formatNumber, freePort, median, sleep, table } from './report.js'

const run = promisify(execFile)

const MS_PER_UNIT = { us: 0.001, ms: 1, s: 1_000 }

/**
 * Sends requests from concurrent clients for the given time. The load comes from wrk, which uses
 * little CPU time and so leaves the cores to the service and the agent.
 */
async function runLoad(port, { seconds, clients }) {
  const flags = ['--latency', '-t1', `-c${clients}`, `-d${seconds}s`, '-H', 'x-user: ada']
  const { stdout } = await run('wrk', [...flags, `http://127.0.0.1:${port}/count`])
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(stdout)
  const [, time, unit] = /50% +([\d.]+)(\w+)/.exec(stdout)
  const [, aSecond] = /Requests\/sec: +([\d.]+)/.exec(stdout)
  return { aSecond: Number(aSecond), p50Ms: Number(time) * MS_PER_UNIT[unit] }
}

async function waitUntilServing(port) {
  for (let attempt = 0; attempt < 200; attempt++) {
    const response = await fetch(`http://127.0.0.1:${port}/count`).catch(() => undefined)
    if (response?.ok) return
    await sleep(50)
  }
}

/** @param {{ seconds?: number, rounds?: number }} sizes */
export async function benchSidecar({ seconds = 1, rounds = 11 } = {}) {
  await run('wrk', ['--version']).catch(({ code }) => {
    // Ignore other errors, because `wrk --version` exits with code 1.
    if (code === 'ENOENT')
      throw new Error('wrk is not installed; install it with "apt-get install wrk"')
  })
  const folder = mkdtempSync(join(tmpdir(), 'gyre-sidecar-'))
  const [port, proxyPort] = [await freePort(), await freePort()]
  const path = join(folder, 'service.sock')
  const service = spawn('python3', ['bench/children/counter-service.py', `${port}`, path])
  /** Starts an agent in front of the service at `url`. Returns the process and its port. */
  const startAgent = async (name, url) => {
    const listen = await freePort()
    const config = readFileSync('examples/sidecar/gyre.yaml', 'utf8')
      .replace(/^(id|bind|seed): .*/gm, '')
      .replace('http://127.0.0.1:300${N}', url)
      .replace('127.0.0.1:808${N}', `127.0.0.1:${listen}`)
    writeFileSync(join(folder, name), config)
    const args = ['dist/lib/cli/main.js', 'agent', '--config', join(folder, name)]
    return { child: spawn(process.execPath, args), listen }
  }
  const agents = [
    await startAgent('port.yaml', `http://127.0.0.1:${port}`),
    await startAgent('socket.yaml', `unix:${path}`),
  ]
  const proxy = spawn(process.execPath, ['bench/children/bare-proxy.js', `${proxyPort}`, `${port}`])
  try {
    for (const { listen } of agents) await waitUntilServing(listen)
    const results = []
    for (const clients of [1, 8, 32]) {
      const [direct, routed, bySocket, passed] = [[], [], [], []]
      for (let round = 0; round < rounds; round++) {
        direct.push(await runLoad(port, { seconds, clients }))
        routed.push(await runLoad(agents[0].listen, { seconds, clients }))
        passed.push(await runLoad(proxyPort, { seconds, clients }))
        bySocket.push(await runLoad(agents[1].listen, { seconds, clients }))
      }
      const summarise = (runs) => ({
        aSecond: median(runs.map((run) => run.aSecond)),
        p50Ms: median(runs.map((run) => run.p50Ms)),
      })
      results.push({
        clients,
        direct: summarise(direct),
        routed: summarise(routed),
        bySocket: summarise(bySocket),
        passed: summarise(passed),
        // Compare measurements from the same round, because the machine's speed varies between
        // rounds.
        ofBare: median(routed.map((run, i) => run.aSecond / passed[i].aSecond)),
      })
    }
    return results
  } finally {
    for (const { child } of agents) child.kill()
    proxy.kill()
    service.kill()
    rmSync(folder, { recursive: true })
  }
}

export function describeSidecar(results) {
  const head = [
    'Clients',
    'Direct',
    'Agent, TCP to the service',
    'Agent, Unix socket to the service',
    'Minimal proxy',
  ]
  const cells = ({ clients, direct, routed, bySocket, passed }, field, digits) => [
    String(clients),
    ...[direct, routed, bySocket, passed].map((route) => formatNumber(route[field], digits)),
  ]
  return [
    ...table('Requests per second', [
      [...head, 'Agent (TCP) / minimal proxy'],
      ...results.map((row) => cells(row, 'aSecond').concat(formatNumber(row.ofBare, 2))),
    ]),
    ...table('Median latency (ms)', [head, ...results.map((row) => cells(row, 'p50Ms', 2))]),
  ]
}
