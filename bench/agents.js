// Real `gyre agent` processes on loopback: how fast they find each other, how fast a killed one is known to all, in
// the first minute of a cluster and later, how a leave looks, and what an idle member costs. The same with memberlist,
// if it is installed.
import { readFileSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { Agent, Fleet, Told } from './agent.js'
import { buildMemberlist } from './memberlist/build.js'
import { median, percentile, sleep, table } from './report.js'

/**
 * @param {{ nodes?: number, kills?: number, earlyKills?: number, leaves?: number, idleSeconds?: number,
 *   profile?: string }} sizes
 */
export async function benchAgents(sizes = {}) {
  const { nodes = 32, kills = 100, leaves = 10, idleSeconds = 20, profile = 'lan' } = sizes
  const { earlyKills = 40 } = sizes
  // Rest before the first look at idle members; V8 goes on compiling for a minute or two, so a second follows.
  const { settleMs = 20_000 } = sizes
  const each = { nodes, kills, earlyKills, leaves, idleSeconds, settleMs }
  const figures = await measure(each, (id, seed) => new Agent(id, seed, profile))
  const other = await buildMemberlist()
  if (other === undefined) return figures
  const { program, version } = other
  let port = 20_000 + Math.floor(Math.random() * 10_000)
  const start = (id, seed = []) => new Told(id, program, [id, `${port++}`].concat(seed))
  try {
    // It does not tell a leave from a death.
    const fewer = {
      ...each,
      kills: Math.min(kills, 5),
      earlyKills: Math.min(earlyKills, 3),
      leaves: 0,
    }
    return { ...figures, memberlist: { version, ...(await measure(fewer, start)) } }
  } finally {
    rmSync(dirname(program), { recursive: true })
  }
}

/** `start`: starts a process with an id, and with where to find another one. */
async function measure({ nodes, kills, earlyKills, leaves, idleSeconds, settleMs }, start) {
  const fleet = new Fleet(start)
  try {
    const joinMs = await fleet.fill(nodes)
    const early = await fleet.loseInTurn({ rounds: earlyKills })
    await sleep(settleMs)
    const young = await idle(fleet.agents, idleSeconds)
    await sleep(3 * settleMs)
    const atRest = await idle(fleet.agents, idleSeconds)
    const late = await fleet.loseInTurn({ rounds: kills })
    const figures = {
      nodes,
      joinMs,
      ...atRest,
      youngIdleCpuPercent: young.idleCpuPercent,
      earlyKills,
      earlyKillMedianMs: median(early),
      earlyKillP99Ms: percentile(early, 0.99),
      kills,
      killMedianMs: median(late),
      killP99Ms: percentile(late, 0.99),
      falseFaulty: fleet.falseFaulty,
      missed: [...early, ...late].filter((ms) => ms === Infinity).length,
    }
    return leaves === 0 ? figures : { ...figures, ...(await leaving(fleet, leaves)) }
  } finally {
    await fleet.stop()
  }
}

async function leaving(fleet, rounds) {
  const leavers = new Set()
  const end = ({ id, child }) => {
    leavers.add(id)
    child.kill('SIGTERM')
  }
  const times = await fleet.loseInTurn({ rounds, end, state: 'left' })
  const isDoubt = ({ member, state }) => state === 'suspect' && leavers.has(member)
  const leaverSuspected = fleet.agents.flatMap(({ events }) => events).filter(isDoubt).length
  return { leaveMedianMs: median(times), leaverSuspected }
}

/** What an idle member costs, in processor time, memory and bytes on the network. */
async function idle(agents, seconds) {
  const before = agents.map((agent) => agent.cpuSeconds())
  const sent = bytesSent()
  const started = performance.now()
  await sleep(seconds * 1_000)
  const elapsed = (performance.now() - started) / 1_000
  const cpu = agents.map((agent, i) => (agent.cpuSeconds() - before[i]) / elapsed)
  return {
    idleCpuPercent: 100 * (cpu.reduce((a, b) => a + b) / cpu.length),
    idleIpBytesPerSecond: (bytesSent() - sent) / agents.length / elapsed,
    residentMb: Math.max(...agents.map((agent) => agent.residentMb())),
  }
}

/** Bytes that the kernel has sent in this network namespace, with the headers of IP, UDP and TCP. */
function bytesSent() {
  const lines = readFileSync('/proc/net/netstat', 'utf8').split('\n')
  const [names, values] = lines.filter((line) => line.startsWith('IpExt:')).map((l) => l.split(' '))
  return Number(values[names.indexOf('OutOctets')])
}

/**
 * `kill −9 known to all` of others, measured in the same way on such a machine. Where memberlist is installed, it is
 * measured in the same run.
 */
export const OTHERS = { memberlist: 8_300, serf: 8_100, ringpop: 5_600, swim: 11_100 }

/** The figures as a table. */
export function describeAgents({ memberlist: beside, ...gyre }) {
  const { memberlist, serf, ringpop, swim } = OTHERS
  const row = (name, figure, digits, known = []) => {
    if (gyre[figure] === undefined) return []
    const there = beside?.[figure]?.toFixed(digits) ?? known[0] ?? ''
    const [, ...others] = known.length > 0 ? known : ['', '', '', '']
    return [name, gyre[figure].toFixed(digits), there, ...others]
  }
  const version = beside === undefined ? '0.6' : beside.version
  const killed = [memberlist, serf, ringpop, swim].map(String)
  const lines = table(
    `${gyre.nodes} processes on one machine`,
    [
      ['', 'gyre', `memberlist ${version}`, 'serf', 'ringpop', 'npm swim'],
      row('all see all, ms after the last start', 'joinMs', 0),
      row('kill −9 in the first minute known to all, median ms', 'earlyKillMedianMs', 0),
      row('  p99', 'earlyKillP99Ms', 0),
      row('  kills', 'earlyKills', 0),
      row('kill −9 known to all, median ms', 'killMedianMs', 0, killed),
      row('  p99', 'killP99Ms', 0),
      row('  kills', 'kills', 0),
      row('healthy members declared dead', 'falseFaulty', 0),
      row('kills that a survivor missed', 'missed', 0),
      row('leave seen by all, median ms', 'leaveMedianMs', 0),
      row('leavers suspected', 'leaverSuspected', 0),
      row('idle: % of a core, 20 s after the last start', 'youngIdleCpuPercent', 3),
      row('idle: % of a core, 100 s after it', 'idleCpuPercent', 3, ['0.16', '', '0.96', '']),
      row('idle: bytes sent a second, as the kernel counts them', 'idleIpBytesPerSecond', 0),
      row('resident MB', 'residentMb', 0, ['', '', '58', '51']),
    ].filter((cells) => cells.length > 0),
  )
  return gyre.note === undefined ? lines : [...lines, gyre.note]
}
