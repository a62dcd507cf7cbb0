// What it costs to pass an HTTP request on to its owner, beside a plain proxy: one run, by turns.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { median, table } from './report.js'

/** Rounds that are not counted. */
const WARM_UP = 200
const KINDS = [
  ['GET', 0],
  ['POST', 1_024],
  ['POST', 102_400],
]

function ask(agent, address, method, body) {
  const [host, port] = address.split(':')
  return new Promise((resolve, reject) => {
    const out = request({ host, port, method, path: '/x', agent }, (answer) => {
      answer.resume().on('end', () => resolve(answer.statusCode))
    })
    out.on('error', reject).end(body)
  })
}

/** Asks each address once; resolves with the milliseconds that each has taken. */
async function byTurns(ways, once) {
  const times = []
  for (const [way, address] of Object.entries(ways)) {
    const before = performance.now()
    const status = await once(address)
    if (status !== 200) throw new Error(`${way}: answered with ${status}`)
    times.push(performance.now() - before)
  }
  return times
}

/** @param {{ count?: number }} sizes */
export async function benchHttp({ count = 2_000 } = {}) {
  const children = []
  const start = async (...args) => {
    const child = fork(new URL('http-member.js', import.meta.url), args, { stdio: 'inherit' })
    children.push(child)
    return (await once(child, 'message'))[0]
  }
  const owner = await start('owner')
  const passer = await start('passer', owner.endpoint)
  const proxy = await start('proxy', owner.address)
  const agent = new Agent({ keepAlive: true })
  const ways = { direct: owner.address, gyre: passer.address, proxy: proxy.address }
  const rows = []
  for (const [method, length] of KINDS) {
    const body = length === 0 ? undefined : Buffer.alloc(length)
    const rounds = []
    for (let i = 0; i < count + WARM_UP; i++) {
      rounds.push(await byTurns(ways, (address) => ask(agent, address, method, body)))
    }
    const times = rounds.slice(WARM_UP)
    const [direct, gyre, plain] = [0, 1, 2].map((way) => median(times.map((round) => round[way])))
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
  const ms = (value) => value.toFixed(2)
  const lines = table('HTTP through a member that is not the owner, p50 ms; loopback', [
    ['request', 'direct', 'gyre/http', 'http-proxy-3', 'hop ÷ hop'],
    ...rows.map((row) => [
      `${row.method} ${row.length} B`,
      ms(row.directMs),
      ms(row.gyreMs),
      ms(row.proxyMs),
      (row.hopMs / row.proxyHopMs).toFixed(2),
    ]),
  ])
  return [
    ...lines,
    '  http-proxy-3 knows one address; gyre finds the owner, which tells that it has taken a POST.',
  ]
}
