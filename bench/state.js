// Measures whether replicating shared state slows down failure detection. Each process publishes 60
// KiB of state, which it either leaves unchanged or rewrites every few seconds.
import { fileURLToPath } from 'node:url'
import { MemberProcess } from './member-process.js'
import { formatNumber, median, percentile, sleep, table, waitUntil } from './report.js'

const MEMBER = fileURLToPath(new URL('./children/state-member.js', import.meta.url))

/** A member process that also reports the number of members whose state it has received in full. */
class StateMemberProcess extends MemberProcess {
  complete = 0

  constructor(id, seed, everyMs) {
    super(id, process.execPath, [MEMBER, id, seed ?? '', String(everyMs)])
  }

  record(event) {
    if (event.event === 'state') this.complete = event.complete
    super.record(event)
  }
}

/** @param {{ nodes?: number, kills?: number, everyMs?: number, pauseMs?: number }} sizes */
export async function benchState(sizes = {}) {
  const { nodes = 24, kills = 6, everyMs = 0, pauseMs = 2_000 } = sizes
  const members = []
  const dead = new Set()
  try {
    const started = performance.now()
    members.push(new StateMemberProcess('m0', undefined, everyMs))
    await waitUntil(() => members[0].endpoint !== undefined)
    while (members.length < nodes) {
      members.push(new StateMemberProcess(`m${members.length}`, members[0].endpoint, everyMs))
    }
    await waitUntil(() => members.every(({ complete }) => complete === nodes), 120_000)
    const spreadMs = performance.now() - started
    const missing = members.filter(({ complete }) => complete < nodes).length
    const times = []
    for (let i = 0; i < kills; i++) {
      await sleep(pauseMs)
      const victim = members.pop()
      dead.add(victim.id)
      const killedAt = performance.timeOrigin + performance.now()
      victim.child.kill('SIGKILL')
      const findVerdict = ({ events }) =>
        events.find(({ member, state }) => member === victim.id && state === 'faulty')
      await waitUntil(() => members.every(findVerdict), 20_000)
      times.push(...members.map((member) => (findVerdict(member)?.t ?? Infinity) - killedAt))
    }
    const events = members.flatMap((member) => member.events)
    const falseFaulty = events.filter(
      ({ state, member }) => state === 'faulty' && !dead.has(member),
    )
    return {
      nodes,
      everyMs,
      missing,
      spreadMs,
      killMedianMs: median(times),
      killP99Ms: percentile(times, 0.99),
      falseFaulty: falseFaulty.length,
    }
  } finally {
    for (const { child } of members) child.kill('SIGKILL')
    await Promise.all(members.map((member) => member.exited))
  }
}

export function describeState(runs) {
  const row = (label, field) => [label, ...runs.map((run) => formatNumber(run[field]))]
  const heading = ({ everyMs }) =>
    everyMs > 0 ? `Rewritten every ${everyMs / 1_000} s` : 'Written once'
  return table(`${runs[0].nodes} processes with 60 KiB of shared state each`, [
    ['Measurement', ...runs.map(heading)],
    row('First process start until all state is replicated (ms)', 'spreadMs'),
    row('Members with incomplete state', 'missing'),
    row('Crash detected by a survivor, median (ms)', 'killMedianMs'),
    row('Crash detected by a survivor, p99 (ms)', 'killP99Ms'),
    row('Healthy members declared faulty', 'falseFaulty'),
  ])
}
