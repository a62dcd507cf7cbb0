// Measures large clusters of real processes on loopback: the cost of a join, the time that many
// processes need to form one cluster, and failure detection among 200 members.
import { rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CLI_PATH } from './agent-process.js'
import { baselineFolder } from './baseline.js'
import { MemberProcess } from './member-process.js'
import { buildMemberlist } from './memberlist/build.js'
import { ProcessCluster } from './process-cluster.js'
import { formatNumber, median, sleep, table } from './report.js'

/** First port for memberlist. It is below the range that Linux uses for outgoing connections. */
const FIRST_PORT = 24_000
/** Delay between process starts when a cluster only has to be built. */
const BUILD_PAUSE_MS = 150

const DEFAULTS = {
  /** The measurements to run, separated by commas. */
  parts: 'join,together,large',
  /** Whether to measure the earlier build too (1) or not (0). */
  compare: 0,
  /** Whether to measure memberlist too, if it is installed. */
  peers: 1,
  joinNodes: 64,
  joins: 32,
  togetherNodes: 128,
  largeNodes: 200,
  pauseMs: 450,
  kills: 5,
  peerKills: 3,
  /** The unit of the waiting times. */
  secondMs: 1_000,
}

/** @param {Partial<typeof DEFAULTS>} sizes */
export async function benchScale(sizes = {}) {
  const settings = { ...DEFAULTS, ...sizes }
  const builds = { gyre: agentsOf(CLI_PATH) }
  if (settings.compare)
    builds.baseline = agentsOf(join(await baselineFolder(), 'dist/lib/cli/main.js'))
  const measurements = { join: measureJoins, together: measureTogether, large: measureLarge }
  const results = {}
  for (const part of settings.parts.split(',')) {
    results[part] = await measurements[part](builds, settings)
    // A full run takes minutes, so each part is reported as soon as it has finished.
    console.error(`${part}: ${JSON.stringify(results[part])}`)
  }
  return results
}

/** Returns a function that starts an agent of the build whose command is at `path`. */
function agentsOf(path) {
  return (id, seed) => {
    const seeds = seed === undefined ? [] : ['--seed', seed]
    const args = [path, 'agent', '--json', '--id', id, '--unencrypted', 'allow', ...seeds]
    return new MemberProcess(id, process.execPath, args, 'ignore')
  }
}

/** Runs `work` with one cluster for each start function, and ends all processes in any case. */
async function withClusters(starters, work) {
  const clusters = starters.map((start) => new ProcessCluster(start))
  const killAll = () => clusters.forEach((cluster) => void cluster.stop())
  const exit = () => process.exit(1)
  process.on('exit', killAll).on('SIGINT', exit).on('SIGTERM', exit)
  try {
    return await work(...clusters)
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.stop()))
    process.off('exit', killAll).off('SIGINT', exit).off('SIGTERM', exit)
  }
}

/**
 * Measures the CPU time that a join costs each existing member, beyond the member's idle cost. The
 * clusters of all builds run at the same time, and take turns to admit a member. The idle cost
 * varies by half with the age of the processes and the load of the machine, so each cluster's idle
 * cost is measured during the turns of the other cluster.
 */
function measureJoins(builds, { joinNodes, joins, secondMs }) {
  return withClusters(Object.values(builds), async (...clusters) => {
    const size = joinNodes - Math.ceil(joins / 2)
    for (const cluster of clusters) await cluster.growTo(size, BUILD_PAUSE_MS)
    const cpuMs = ({ members }) => {
      const seconds = members.slice(0, size).map((member) => member.cpuSeconds())
      return (1_000 * seconds.reduce((a, b) => a + b)) / size
    }
    // V8 releases the start-up memory of a process during its first seconds.
    await sleep(15 * secondMs)
    const totals = clusters.map(() => ({ busy: { cpuMs: 0, ms: 0 }, idle: { cpuMs: 0, ms: 0 } }))
    const turns = clusters.length > 1 ? clusters : [...clusters, undefined]
    let [before, startedAt] = [clusters.map(cpuMs), performance.now()]
    for (let i = 1; i <= joins; i++) {
      for (const growing of turns) {
        await growing?.growTo(size + i)
        // The gossip about a join continues after all members have seen the join.
        await sleep(secondMs)
        const [after, endedAt] = [clusters.map(cpuMs), performance.now()]
        for (const [at, cluster] of clusters.entries()) {
          const total = totals[at][cluster === growing ? 'busy' : 'idle']
          total.cpuMs += after[at] - before[at]
          total.ms += endedAt - startedAt
        }
        before = after
        startedAt = endedAt
      }
    }
    const perBuild = Object.keys(builds).map((name, at) => {
      const { busy, idle } = totals[at]
      const idleMs = (idle.cpuMs * busy.ms) / idle.ms
      return [name, { cpuMs: (busy.cpuMs - idleMs) / joins, idleMs: idleMs / joins }]
    })
    return { nodes: joinNodes, ...Object.fromEntries(perBuild) }
  })
}

/** Measures the time from starting many processes until each of them sees all the others. */
async function measureTogether(builds, { togetherNodes: nodes }) {
  const results = { nodes }
  for (const [name, start] of Object.entries(builds)) {
    results[name] = await withClusters([start], async (cluster) => {
      await cluster.growTo(1)
      const startedAt = performance.now()
      // The baseline may never form a cluster. Its time is then a lower bound.
      const timeoutMs = results.gyre && 2_000 * results.gyre.seconds
      const isFormed = await cluster.growTo(nodes, 0, timeoutMs).then(
        () => true,
        (error) => (name === 'gyre' ? Promise.reject(error) : false),
      )
      const seconds = (performance.now() - startedAt) / 1_000
      return { seconds, isFormed, falseFaulty: cluster.falseFaulty }
    })
  }
  return results
}

/** Grows a large cluster one member at a time, and then kills some of its members. */
async function measureLarge({ gyre }, settings) {
  const { largeNodes: nodes, pauseMs, kills, peerKills, secondMs, peers } = settings
  const measure = (start, growPauseMs, rounds) => {
    return withClusters([start], async (cluster) => {
      await cluster.growTo(nodes, growPauseMs)
      await sleep(10 * secondMs)
      const events = cluster.members.flatMap((member) => member.events)
      const suspicions = events.filter(({ state }) => state === 'suspect').length
      const killMs = await cluster.measureDetection({ rounds, restMs: 2 * secondMs })
      return { suspicions, falseFaulty: cluster.falseFaulty, killMs }
    })
  }
  const results = { nodes, pauseMs, gyre: await measure(gyre, pauseMs, kills) }
  const memberlist = peers ? await buildMemberlist() : undefined
  if (memberlist === undefined) return results
  const { program, version } = memberlist
  let port = FIRST_PORT
  const start = (id, seed) => new MemberProcess(id, program, [id, `${port++}`].concat(seed ?? []))
  try {
    const { killMs } = await measure(start, BUILD_PAUSE_MS, peerKills)
    return { ...results, memberlist: { version, killMs } }
  } finally {
    rmSync(dirname(program), { recursive: true })
  }
}

export function describeScale({ join: joins, together, large }) {
  const compared = (label, ours, peer, theirs, digits) => {
    const ratio = theirs === undefined || ours === undefined ? undefined : ours / theirs
    const other = theirs === undefined ? '–' : `${formatNumber(theirs, digits)} (${peer})`
    return [label, formatNumber(ours, digits), other, formatNumber(ratio, 3)]
  }
  const rows = [['Measurement', 'gyre', 'Compared with', 'Ratio']]
  if (joins !== undefined) {
    const label = `CPU time per join in each of ${joins.nodes} members (ms)`
    rows.push(compared(label, joins.gyre.cpuMs, 'eb36b06d', joins.baseline?.cpuMs, 2))
  }
  if (together !== undefined) {
    const { nodes, gyre, baseline } = together
    const label = `${nodes} processes that start together form one cluster (s)`
    const peer = baseline?.isFormed ? 'eb36b06d' : 'eb36b06d, stopped before its cluster formed'
    rows.push(compared(label, gyre.seconds, peer, baseline?.seconds, 1))
  }
  if (large !== undefined) {
    const { nodes, pauseMs, gyre, memberlist } = large
    const peer = `memberlist ${memberlist?.version}`
    const kill = (name, summarise) => {
      const label = `Crash detected by all of ${nodes} members, ${name} (ms)`
      return compared(
        label,
        summarise(gyre.killMs),
        peer,
        memberlist && summarise(memberlist.killMs),
      )
    }
    rows.push(
      compared(
        `Healthy members declared faulty while ${nodes} join ${pauseMs} ms apart`,
        gyre.falseFaulty,
      ),
      kill('median', median),
      kill('slowest', (times) => Math.max(...times)),
    )
  }
  return table('Large clusters of real processes', rows)
}
