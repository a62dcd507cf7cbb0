// Measures three costs of rings in real processes, beside an earlier release: event loop blocks
// with many rings, the idle CPU time of a ring with many slots, and the wait at a cold start.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { BASELINE, baselineFolder } from './baseline.js'
import { SHARED_KEYS } from './entities/build.js'
import { formatNumber, freePort, median, sleep, table } from './report.js'

const CURRENT_FOLDER = fileURLToPath(new URL('..', import.meta.url))
const VOTERS = ['a', 'b', 'c']

/**
 * @param {{ rings?: number, slots?: number, idleSeconds?: number, coldStarts?: number,
 *   blockTrials?: number, compare?: boolean }} sizes
 */
export async function benchRingCosts(sizes = {}) {
  const { rings = 1_000, slots = 16_384, idleSeconds = 12, coldStarts = 1, compare = false } = sizes
  const { blockTrials = 3 } = sizes
  // A new ring needs several seconds to settle, so `slots: 0` skips the idle measurements.
  const idle = (folder, count) =>
    slots === 0 ? undefined : measureIdle(folder, count, idleSeconds)
  const measure = async (folder) => ({
    ...(await measureMedianBlocks(folder, rings, blockTrials)),
    idlePercent: await idle(folder, slots),
    coldStartMs: await measureColdStart(folder, coldStarts),
  })
  const current = await measure(CURRENT_FOLDER)
  const smallIdlePercent = await idle(CURRENT_FOLDER, 64)
  const earlier = compare ? await measure(baselineFolder()) : undefined
  return { rings, slots, current: { ...current, smallIdlePercent }, earlier }
}

/** Calls `work` with a function that starts a member, and then kills the members that it started. */
async function withMembers(folder, work) {
  const children = []
  const start = async (options) => {
    const program = new URL('children/ring-costs-member.js', import.meta.url)
    const child = fork(program, [folder, JSON.stringify({ keys: SHARED_KEYS, ...options })], {
      execArgv: [],
    })
    const exited = once(child, 'exit')
    children.push({ child, exited })
    const response = async () => {
      const [message] = await Promise.race([once(child, 'message'), exited])
      if (typeof message !== 'object' || message === null) throw new Error('a member has exited')
      return message.result
    }
    const call = (action, argument) => {
      child.send({ action, argument })
      return response()
    }
    return { endpoint: await response(), call }
  }
  try {
    return await work(start)
  } finally {
    for (const { child } of children) child.kill('SIGKILL')
    await Promise.all(children.map(({ exited }) => exited))
  }
}

const callAll = (members, action, argument) => {
  return Promise.all(members.map(({ call }) => call(action, argument)))
}

/** Returns the median of each block over several trials, and the total of the false verdicts. */
async function measureMedianBlocks(folder, count, trials) {
  const all = []
  while (all.length < trials) all.push(await measureBlocks(folder, count))
  const medians = Object.keys(all[0]).map((key) => [key, median(all.map((trial) => trial[key]))])
  const verdicts = all.reduce((sum, trial) => sum + trial.verdicts, 0)
  return { ...Object.fromEntries(medians), verdicts }
}

/** A member opens rings that its peer already has, receives its share of them, and then leaves. */
function measureBlocks(folder, count) {
  return withMembers(folder, async (start) => {
    const peer = await start({ id: 'peer' })
    await peer.call('open', { count, slots: 1 })
    await peer.call('settle', 1)
    const member = await start({ id: 'member', seeds: [peer.endpoint] })
    const both = [member, peer]
    await callAll(both, 'watchEventLoop')
    await sleep(100)
    await callAll(both, 'takeBlock')
    await member.call('open', { count, slots: 1 })
    await callAll(both, 'settle', 2)
    const opening = await callAll(both, 'takeBlock')
    await member.call('leave')
    await peer.call('settle', 1)
    const leaving = await callAll(both, 'takeBlock')
    return {
      openMs: opening[0].ms,
      openCpuMs: opening[0].cpuMs,
      leaveMs: leaving[0].ms,
      leaveCpuMs: leaving[0].cpuMs,
      peerMs: Math.max(opening[1].ms, leaving[1].ms),
      peerCpuMs: Math.max(opening[1].cpuMs, leaving[1].cpuMs),
      verdicts: leaving[0].verdicts + leaving[1].verdicts,
    }
  })
}

/** Returns the mean CPU usage of three members that share an idle ring, in percent of a core. */
function measureIdle(folder, slots, seconds) {
  const dir = mkdtempSync(join(tmpdir(), 'gyre-voters-'))
  const measuring = withMembers(folder, async (start) => {
    const members = []
    for (const id of VOTERS) {
      const seeds = members.map(({ endpoint }) => endpoint)
      members.push(await start({ id, seeds, snapshot: join(dir, id) }))
    }
    await callAll(members, 'open', { slots, mode: 'majority', voters: VOTERS })
    await callAll(members, 'settle', members.length)
    await sleep(1_000 * seconds)
    const before = await callAll(members, 'cpuSeconds')
    await sleep(1_000 * seconds)
    const after = await callAll(members, 'cpuSeconds')
    const used = after.reduce((sum, cpu, i) => sum + cpu - before[i], 0)
    return (100 * used) / members.length / seconds
  })
  return measuring.finally(() => rmSync(dir, { recursive: true }))
}

/** Returns the median time from the call of `joinCluster` until a lone member owns all slots. */
async function measureColdStart(folder, rounds) {
  const times = []
  while (times.length < rounds) {
    const seeds = []
    while (seeds.length < 3) seeds.push(`127.0.0.1:${await freePort()}`)
    const ms = await withMembers(folder, async (start) => {
      const member = await start({ bind: seeds[0], seeds })
      await member.call('open', {})
      return member.call('settle', 1)
    })
    times.push(ms)
  }
  return median(times)
}

export function describeRingCosts({ rings, slots, current, earlier = {} }) {
  const row = (label, field, digits = 0) => {
    const [now, before] = [current[field], earlier[field]]
    const ratio = before > 0 ? now / before : undefined
    return [label, formatNumber(now, digits), formatNumber(before, digits), formatNumber(ratio, 3)]
  }
  const many = `${formatNumber(rings)} rings`
  return table('Costs of many rings, many slots and a cold start', [
    ['Measurement', 'gyre', `Commit ${BASELINE}`, 'Ratio'],
    row(`Longest block while opening ${many} (ms)`, 'openMs'),
    row('Longest block while opening, in CPU time (ms)', 'openCpuMs'),
    row(`Longest block while leaving ${many} (ms)`, 'leaveMs'),
    row('Longest block while leaving, in CPU time (ms)', 'leaveCpuMs'),
    row('Longest block on the peer (ms)', 'peerMs'),
    row('Longest block on the peer, in CPU time (ms)', 'peerCpuMs'),
    row('Healthy members declared faulty', 'verdicts'),
    row(`Idle CPU with ${formatNumber(slots)} slots (% of a core)`, 'idlePercent', 2),
    row('Idle CPU with 64 slots (% of a core)', 'smallIdlePercent', 2),
    row('Cold start until all slots are owned (ms)', 'coldStartMs'),
  ])
}
