// Measures how much latency is added by forwarding an HTTP request to its owner, and compares the
// result with a plain proxy. The requests alternate between the routes, so that all routes see the
// same machine load.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { formatNumber, median, table } from './report.js'

/** Number of initial rounds that are excluded from the results. */
const WARM_UP_ROUNDS = 200
const REQUESTS = [
  ['GET', 0],
  ['POST', 1_024],
  ['POST', 102_400],
]

function sendRequest(agent, address, method, body) {
  const [host, port] = address.split(':')
  return new Promise((resolve, reject) => {
    const outgoing = request({ host, port, method, path: '/x', agent }, (response) => {
      response.resume().on('end', () => resolve(response.statusCode))
    })
    outgoing.on('error', reject).end(body)
  })
}

/** Sends one request over each route, and resolves with the latencies in milliseconds. */
async function timeEachRoute(routes, send) {
  const times = []
  for (const [route, address] of Object.entries(routes)) {
    const before = performance.now()
    const status = await send(address)
    if (status !== 200)
      throw new Error(`the request over route "${route}" failed with status ${status}`)
    times.push(performance.now() - before)
  }
  return times
}

/** @param {{ count?: number }} sizes */
export async function benchHttp({ count = 2_000 } = {}) {
  const children = []
  const start = async (...args) => {
    const child = fork(new URL('children/http-member.js', import.meta.url), args, {
      stdio: 'inherit',
    })
    children.push(child)
    return (await once(child, 'message'))[0]
  }
  const owner = await start('owner')
  const forwarder = await start('forwarder', owner.endpoint)
  const proxy = await start('proxy', owner.address)
  const agent = new Agent({ keepAlive: true })
  const routes = { direct: owner.address, gyre: forwarder.address, proxy: proxy.address }
  const rows = []
  for (const [method, length] of REQUESTS) {
    const body = length === 0 ? undefined : Buffer.alloc(length)
    const rounds = []
    for (let i = 0; i < count + WARM_UP_ROUNDS; i++) {
      rounds.push(
        await timeEachRoute(routes, (address) => sendRequest(agent, address, method, body)),
      )
    }
    const times = rounds.slice(WARM_UP_ROUNDS)
    const [direct, gyre, plain] = [0, 1, 2].map((route) =>
      median(times.map((round) => round[route])),
    )
    const [hopMs, proxyHopMs] = [gyre - direct, plain - direct]
    rows.push({ method, length, directMs: direct, gyreMs: gyre, proxyMs: plain, hopMs, proxyHopMs })
  }
  agent.destroy()
  for (const child of children) {
    child.kill()
    await once(child, 'exit')
  }
  return rows
}

export function describeHttp(rows) {
  return table('Median latency of an HTTP request', [
    [
      'Request',
      'Direct (ms)',
      'Through gyre (ms)',
      'Through http-proxy-3 (ms)',
      'Added latency, gyre / proxy',
    ],
    ...rows.map(({ method, length, directMs, gyreMs, proxyMs, hopMs, proxyHopMs }) => [
      length === 0 ? method : `${method}, ${length / 1_024} KiB`,
      ...[directMs, gyreMs, proxyMs, hopMs / proxyHopMs].map((value) => formatNumber(value, 2)),
    ]),
  ])
}
