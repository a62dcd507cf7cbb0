// What `gyre agent` costs in front of a service in Python: requests a second and their latency, straight to the
// service, by way of an agent, and by way of a program that only passes requests on; in turn, in one run. Half of the
// agent's time goes into the two messages more that each request takes.
import { execFile, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { median, sleep, table } from './report.js'

const run = promisify(execFile)

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  server.close()
  return port
}

const units = { us: 0.001, ms: 1, s: 1_000 }

/**
 * Requests of a number of clients at a time, for a while. They are made by wrk, which takes little of the processor:
 * it is to be there for the service and the agent.
 */
async function load(port, { seconds, clients }) {
  const flags = ['--latency', '-t1', `-c${clients}`, `-d${seconds}s`, '-H', 'x-user: ada']
  const { stdout } = await run('wrk', [...flags, `http://127.0.0.1:${port}/count`])
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(stdout)
  const [, time, unit] = /50% +([\d.]+)(\w+)/.exec(stdout)
  const [, aSecond] = /Requests\/sec: +([\d.]+)/.exec(stdout)
  return { aSecond: Number(aSecond), p50Ms: Number(time) * units[unit] }
}

async function answering(port) {
  for (let tries = 0; tries < 200; tries++) {
    const answer = await fetch(`http://127.0.0.1:${port}/count`).catch(() => undefined)
    if (answer?.ok) return
    await sleep(50)
  }
}

/** @param {{ seconds?: number, rounds?: number }} sizes */
export async function benchSidecar({ seconds = 1, rounds = 11 } = {}) {
  await run('wrk', ['--version']).catch(({ code }) => {
    // Its version comes with exit code 1.
    if (code === 'ENOENT') throw new Error('expected wrk, as in `apt-get install wrk`')
  })
  const folder = mkdtempSync(join(tmpdir(), 'gyre-sidecar-'))
  const [port, bare] = [await freePort(), await freePort()]
  const path = join(folder, 'service.sock')
  const service = spawn('python3', ['bench/counter-at-both.py', `${port}`, path])
  /** An agent in front of the service at `url`, and where it listens. */
  const agentOf = async (name, url) => {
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
    await agentOf('port.yaml', `http://127.0.0.1:${port}`),
    await agentOf('socket.yaml', `unix:${path}`),
  ]
  const proxy = spawn(process.execPath, ['bench/bare-proxy.js', `${bare}`, `${port}`])
  try {
    for (const { listen } of agents) await answering(listen)
    const figures = []
    for (const clients of [1, 8, 32]) {
      const [direct, routed, bySocket, passed] = [[], [], [], []]
      for (let round = 0; round < rounds; round++) {
        direct.push(await load(port, { seconds, clients }))
        routed.push(await load(agents[0].listen, { seconds, clients }))
        passed.push(await load(bare, { seconds, clients }))
        bySocket.push(await load(agents[1].listen, { seconds, clients }))
      }
      const of = (runs) => ({
        aSecond: median(runs.map((run) => run.aSecond)),
        p50Ms: median(runs.map((run) => run.p50Ms)),
      })
      figures.push({
        clients,
        direct: of(direct),
        routed: of(routed),
        bySocket: of(bySocket),
        passed: of(passed),
        // Of neighbours in time: the machine's speed changes from one round to the next.
        ofBare: median(routed.map((run, i) => run.aSecond / passed[i].aSecond)),
      })
    }
    return figures
  } finally {
    for (const { child } of agents) child.kill()
    proxy.kill()
    service.kill()
    rmSync(folder, { recursive: true })
  }
}

export function describeSidecar(figures) {
  const rows = figures.map(({ clients, direct, routed, bySocket, passed, ofBare }) => [
    `${clients}`,
    direct.aSecond.toFixed(0),
    routed.aSecond.toFixed(0),
    (routed.aSecond / direct.aSecond).toFixed(2),
    (bySocket.aSecond / direct.aSecond).toFixed(2),
    (passed.aSecond / direct.aSecond).toFixed(2),
    ofBare.toFixed(2),
    direct.p50Ms.toFixed(2),
    routed.p50Ms.toFixed(2),
    bySocket.p50Ms.toFixed(2),
  ])
  const ratios = ['by port', 'by Unix socket', 'bare proxy', 'agent ÷ bare']
  const head = ['clients', 'direct /s', 'agent /s', ...ratios, 'direct ms', 'by port', 'by socket']
  return [
    ...table('a service in Python, straight and behind an agent', [head, ...rows]),
    '  The bare proxy is the floor: Node and undici, without owners, forwarding headers, back pressure or a second try.',
  ]
}
