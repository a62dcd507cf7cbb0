// Measures clusters of real processes on loopback: the CPU time of a start, the time to detect a
// crash or a graceful leave, and the resources that an idle member uses. gyre runs with `keys`.
// memberlist and Serf are measured in the same run if they are installed, without encryption.
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { AgentProcess } from './agent-process.js'
import { MemberProcess } from './member-process.js'
import { buildMemberlist } from './memberlist/build.js'
import { canCreateNamespace, runInNamespace } from './network-namespace.js'
import { ProcessCluster } from './process-cluster.js'
import { formatNumber, median, percentile, sleep, table } from './report.js'
import { findSerfVersion, SerfProcess } from './serf-process.js'

/**
 * Delay between starting one cluster and the next, so that the clusters do not slow each other down
 * during startup.
 */
const STAGGER_MS = 3_000
/** The default LAN settings, with which the systems run. */
const PROBE_PERIODS_MS = { gyre: 500, memberlist: 1_000 }
const EMBEDDED_MEMBER = fileURLToPath(new URL('./children/embedded-member.js', import.meta.url))

/**
 * Measures the failure detection of gyre, memberlist and Serf concurrently.
 * @param {{ nodes?: number, kills?: number, earlyKills?: number, leaves?: number, profile?: string }} sizes
 */
export async function benchAgents(sizes = {}) {
  const { nodes = 32, kills = 100, earlyKills = 40, leaves = 10, profile = 'lan' } = sizes
  const settings = { nodes, kills, earlyKills, leaves, profile }
  // memberlist and Serf get fewer trials, because their trials take many seconds each. Graceful
  // leaves are measured only for gyre.
  const fewer = { kills: Math.min(kills, 15), earlyKills: Math.min(earlyKills, 3), leaves: 0 }
  const memberlist = await buildMemberlist()
  const serfVersion = (await canCreateNamespace()) ? await findSerfVersion() : undefined
  const systems = [
    memberlist && { system: 'memberlist', ...fewer, ...memberlist },
    serfVersion && { system: 'serf', ...fewer, version: serfVersion },
    { system: 'gyre' },
  ].filter(Boolean)
  try {
    const runs = systems.map(async ({ version, ...own }, i) => {
      await sleep(i * STAGGER_MS)
      const results = await runInNamespace(import.meta.url, 'measureFailures', {
        ...settings,
        ...own,
      })
      return [own.system, { version, ...results }]
    })
    const { gyre, ...peers } = Object.fromEntries(await Promise.all(runs))
    return { ...gyre, profile, ...peers }
  } finally {
    if (memberlist !== undefined) rmSync(dirname(memberlist.program), { recursive: true })
  }
}

/**
 * Measures the idle cost of the agent, the library, memberlist and an empty Node.js process at the
 * same time, because the CPU cost of waking an idle process varies from one minute to the next.
 * @param {{ nodes?: number, minuteSeconds?: number }} sizes
 */
export async function benchIdle({ nodes = 32, minuteSeconds = 60 } = {}) {
  const memberlist = await buildMemberlist()
  const settings = { nodes, minuteSeconds, profile: 'lan', ...memberlist }
  const measure = (system) =>
    runInNamespace(import.meta.url, 'measureIdleCosts', { ...settings, system })
  try {
    const systems = ['gyre', 'embedded', ...(memberlist ? ['memberlist'] : [])]
    const [empty, gyre, embedded, peer] = await Promise.all([
      measureEmptyNode(minuteSeconds),
      ...systems.map(measure),
    ])
    return {
      nodes,
      empty,
      gyre,
      embedded,
      memberlist: peer && { ...peer, version: memberlist.version },
    }
  } finally {
    if (memberlist !== undefined) rmSync(dirname(memberlist.program), { recursive: true })
  }
}

async function measureEmptyNode(seconds) {
  const node = new MemberProcess('empty', process.execPath, ['-e', 'setInterval(() => {}, 1e9)'])
  try {
    await sleep(seconds * 1_000)
    return { residentMb: node.residentMb(), privateMb: node.privateMb() }
  } finally {
    node.child.kill()
    await node.exited
  }
}

export function describeIdle({ nodes, empty, gyre, embedded, memberlist }) {
  const { gyre: gyreMs, memberlist: memberlistMs } = PROBE_PERIODS_MS
  const row = (label, field, digits) => {
    const systems = [embedded, gyre, empty, memberlist]
    return [label, ...systems.map((system) => formatNumber(system?.[field], digits))]
  }
  return table(`Idle cost per member in a cluster of ${nodes} processes, with \`keys\` for gyre`, [
    [
      'Measurement',
      'Embedded member',
      '`gyre agent`',
      'Empty Node.js',
      `memberlist ${memberlist?.version ?? ''}, unencrypted`,
    ],
    row('Idle CPU after 20 to 60 s (% of a core)', 'idleCpuPercent', 3),
    row('Idle CPU after 1 to 3 minutes (% of a core)', 'laterCpuPercent', 3),
    [
      'Probe period (ms)',
      ...[gyreMs, gyreMs, undefined, memberlist && memberlistMs].map((ms) => formatNumber(ms)),
    ],
    row('Idle traffic, including IP headers (bytes/s)', 'idleIpBytesPerSecond', 0),
    row('Resident memory of the largest member (MB)', 'residentMb', 0),
    row('Private memory of the largest member (MB)', 'privateMb', 0),
  ])
}

/** Starts a cluster of `gyre`, `embedded`, `memberlist` or `serf`, and passes it to `work`. */
async function withCluster({ system, nodes, profile, program }, work) {
  const folder = mkdtempSync(join(tmpdir(), 'gyre-agents-'))
  const keyFile = join(folder, 'cluster.key')
  writeFileSync(keyFile, randomBytes(32).toString('base64'), { mode: 0o600 })
  let port = 20_000 + Math.floor(Math.random() * 10_000)
  const startMember = {
    gyre: (id, seed) => new AgentProcess(id, seed, profile, '--key-file', keyFile),
    embedded: (id, seed) => {
      const args = [EMBEDDED_MEMBER, id, profile, keyFile].concat(seed ?? [])
      return new MemberProcess(id, process.execPath, args)
    },
    memberlist: (id, seed) =>
      new MemberProcess(id, program, [id, `127.0.0.1:${port++}`].concat(seed ?? [])),
    serf: (id, seed) => new SerfProcess(id, port++, seed),
  }[system]
  const cluster = new ProcessCluster(startMember)
  try {
    await cluster.growTo(nodes)
    return await work(cluster)
  } finally {
    await cluster.stop()
    rmSync(folder, { recursive: true })
  }
}

/** Measures twice, because V8 compiles code and releases start-up memory in the first minute. */
export function measureIdleCosts({ minuteSeconds, ...settings }) {
  return withCluster(settings, async ({ members }) => {
    await sleep((1_000 * minuteSeconds) / 3)
    const early = await measureIdle(members, (2 * minuteSeconds) / 3)
    // A window of two minutes includes every periodic task of a member.
    const { idleCpuPercent, idleIpBytesPerSecond } = await measureIdle(members, 2 * minuteSeconds)
    return { ...early, laterCpuPercent: idleCpuPercent, idleIpBytesPerSecond }
  })
}

export function measureFailures(settings) {
  return withCluster(settings, async (cluster) => {
    return { nodes: settings.nodes, ...(await measureRemovals(cluster, settings)) }
  })
}

async function measureRemovals(cluster, { kills, earlyKills, leaves }) {
  const early = await cluster.measureDetection({ rounds: earlyKills })
  const starts = []
  const onReplaced = (member) => starts.push(1_000 * member.cpuSeconds())
  const late = await cluster.measureDetection({ rounds: kills, onReplaced })
  const results = {
    earlyKills,
    earlyKillMedianMs: median(early),
    earlyKillP99Ms: percentile(early, 0.99),
    kills,
    killMedianMs: median(late),
    killP99Ms: percentile(late, 0.99),
    startCpuMs: median(starts),
    falseFaulty: cluster.falseFaulty,
    missed: [...early, ...late].filter((ms) => ms === Infinity).length,
  }
  return leaves === 0 ? results : { ...results, ...(await measureLeaves(cluster, leaves)) }
}

async function measureLeaves(cluster, leaves) {
  const leavers = new Set()
  const remove = ({ id, child }) => {
    leavers.add(id)
    child.kill('SIGTERM')
  }
  const times = await cluster.measureDetection({ rounds: leaves, remove, state: 'left' })
  const suspectsLeaver = ({ member, state }) => state === 'suspect' && leavers.has(member)
  const suspicions = cluster.members.flatMap(({ events }) => events).filter(suspectsLeaver)
  return { leaves, leaveMedianMs: median(times), leaverSuspected: suspicions.length }
}

/** Measures the CPU time, memory and network traffic of idle members. */
async function measureIdle(members, seconds) {
  const cpuBefore = members.map((member) => member.cpuSeconds())
  const bytesBefore = bytesSent()
  const startedAt = performance.now()
  await sleep(seconds * 1_000)
  const elapsed = (performance.now() - startedAt) / 1_000
  const cpu = members.map((member, i) => (member.cpuSeconds() - cpuBefore[i]) / elapsed)
  return {
    idleCpuPercent: 100 * (cpu.reduce((a, b) => a + b) / cpu.length),
    idleIpBytesPerSecond: (bytesSent() - bytesBefore) / members.length / elapsed,
    residentMb: Math.max(...members.map((member) => member.residentMb())),
    privateMb: Math.max(...members.map((member) => member.privateMb())),
  }
}

/** Returns the number of bytes sent in this network namespace, including IP, UDP and TCP headers. */
function bytesSent() {
  const lines = readFileSync('/proc/net/netstat', 'utf8').split('\n')
  const [names, values] = lines.filter((line) => line.startsWith('IpExt:')).map((l) => l.split(' '))
  return Number(values[names.indexOf('OutOctets')])
}

/** Returns the results of each system that was measured, with a label that includes its version. */
export function listSystems({ memberlist, serf, ...gyre }) {
  return [
    { ...gyre, label: 'gyre' },
    memberlist && { ...memberlist, label: `memberlist ${memberlist.version}` },
    serf && { ...serf, label: `Serf ${serf.version}` },
  ].filter(Boolean)
}

export function describeAgents(results) {
  const systems = listSystems(results)
  const head = ['Measurement', ...systems.map(({ label }) => label)]
  const row = (label, field, digits) => {
    return [label, ...systems.map((system) => formatNumber(system[field], digits))]
  }
  return table(
    `Failure detection in a cluster of ${results.nodes} processes, with \`keys\` for gyre and unencrypted peers`,
    [
      head,
      row('Crash detected by every survivor, median (ms)', 'killMedianMs'),
      row('Crash detected by every survivor, p99 (ms)', 'killP99Ms'),
      row('Number of crashes', 'kills'),
      row('Crash in a new cluster detected, median (ms)', 'earlyKillMedianMs'),
      row('Crash in a new cluster detected, p99 (ms)', 'earlyKillP99Ms'),
      row('Number of crashes in a new cluster', 'earlyKills'),
      row('Crashes that a survivor did not detect', 'missed'),
      row('Healthy members declared faulty', 'falseFaulty'),
      row('Graceful leave seen by every member, median (ms)', 'leaveMedianMs'),
      row('Suspicions of a leaving member', 'leaverSuspected'),
      row('CPU time of one process until it has joined, median (ms)', 'startCpuMs'),
    ],
  )
}
