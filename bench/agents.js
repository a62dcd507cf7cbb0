// Real `gyre agent` processes on loopback: how fast they find each other, how fast a killed one is known to all, in
// the first minute of a cluster and later, how a leave looks, and what an idle member costs. The same with memberlist,
// if it is installed.
import { readFileSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { Agent, Fleet, Told } from './agent.js'
import { buildMemberlist } from './memberlist/build.js'
import { inOwnNetwork } from './own-network.js'
import { median, percentile, sleep, table } from './report.js'

/** Seconds by which gyre starts later: its 32 starts would slow down those of memberlist. */
const HEAD_START_SECONDS = 3

/**
 * Measures both side by side, since what a wake-up costs differs from one minute to the next.
 * @param {{ nodes?: number, kills?: number, earlyKills?: number, leaves?: number, minuteSeconds?: number,
 *   profile?: string }} sizes
 */
export async function benchAgents(sizes = {}) {
  const { nodes = 32, kills = 100, earlyKills = 40, leaves = 10 } = sizes
  const { minuteSeconds = 60, profile = 'lan' } = sizes
  const each = { nodes, kills, earlyKills, leaves, minuteSeconds, profile }
  const apart = (one) => inOwnNetwork(import.meta.url, 'measureAgents', one)
  const other = await buildMemberlist()
  if (other === undefined) return apart(each)
  const { program, version } = other
  // It does not tell a leave from a death, and a death takes it 8 s.
  const fewer = { kills: Math.min(kills, 5), earlyKills: Math.min(earlyKills, 3), leaves: 0 }
  try {
    const [gyre, memberlist] = await Promise.all([
      sleep(1_000 * HEAD_START_SECONDS).then(() => apart(each)),
      apart({ ...each, ...fewer, program }),
    ])
    return { ...gyre, memberlist: { version, ...memberlist } }
  } finally {
    rmSync(dirname(program), { recursive: true })
  }
}

/** Measures `gyre agent`, or the `program` of memberlist. */
export async function measureAgents(sizes) {
  const { nodes, minuteSeconds, profile, program } = sizes
  let port = 20_000 + Math.floor(Math.random() * 10_000)
  const start = (id, seed) => {
    if (program === undefined) return new Agent(id, seed, profile)
    return new Told(id, program, [id, `${port++}`].concat(seed ?? []))
  }
  // Members go on trying those that were killed: a cluster that has lost some is not idle. So kills have their own.
  return withFleet(start, async (fleet) => {
    const joinMs = await fleet.fill(nodes)
    const started = performance.now()
    const idleIn = async (from, to) => {
      await sleep(Math.max(0, started + 1_000 * from * minuteSeconds - performance.now()))
      return idle(fleet.agents, (to - from) * minuteSeconds)
    }
    // V8 compiles for minutes, and gives back the memory of the start.
    const young = await idleIn(1 / 3, 1)
    const losses = await withFleet(start, (other) => losing(other, sizes))
    // All that a member does regularly, it does within two minutes.
    const atRest = await idleIn(6, 8)
    return { nodes, joinMs, youngIdleCpuPercent: young.idleCpuPercent, ...atRest, ...losses }
  })
}

async function losing(fleet, { nodes, kills, earlyKills, leaves }) {
  await fleet.fill(nodes)
  const early = await fleet.loseInTurn({ rounds: earlyKills })
  const late = await fleet.loseInTurn({ rounds: kills })
  const figures = {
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
}

async function withFleet(start, work) {
  const fleet = new Fleet(start)
  try {
    return await work(fleet)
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
      row('idle: % of a core, from 20 to 60 s after the start', 'youngIdleCpuPercent', 3),
      row('idle: % of a core, from 6 to 8 minutes after it', 'idleCpuPercent', 3, [
        '0.16',
        '',
        '0.96',
        '',
      ]),
      row('idle: bytes sent a second, as the kernel counts them', 'idleIpBytesPerSecond', 0),
      row('resident MB', 'residentMb', 0, ['', '', '58', '51']),
    ].filter((cells) => cells.length > 0),
  )
  return gyre.note === undefined ? lines : [...lines, gyre.note]
}
