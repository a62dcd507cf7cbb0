// Real processes that each hold 60 KiB of state, with and without rewriting all of it every few
// seconds: does that disturb detection?
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { median, percentile, sleep, table, waitUntil } from './report.js'

const MEMBER = fileURLToPath(new URL('./state-member.js', import.meta.url))

class Member {
  events = []
  whole = 0

  constructor(id, seed, everyMs) {
    this.id = id
    const args = [MEMBER, id, seed ?? '', String(everyMs)]
    this.child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.exited = new Promise((resolve) => this.child.once('close', resolve))
    createInterface({ input: this.child.stdout }).on('line', (line) => this.hear(JSON.parse(line)))
  }

  hear(event) {
    if (event.event === 'ready') this.endpoint = event.endpoint
    if (event.event === 'state') this.whole = event.whole
    if (event.event === 'member') this.events.push(event)
  }
}

/** @param {{ nodes?: number, kills?: number, everyMs?: number, pauseMs?: number }} sizes */
export async function benchState(sizes = {}) {
  const { nodes = 24, kills = 6, everyMs = 0, pauseMs = 2_000 } = sizes
  const members = []
  const dead = new Set()
  try {
    const started = performance.now()
    members.push(new Member('m0', undefined, everyMs))
    await waitUntil(() => members[0].endpoint !== undefined)
    while (members.length < nodes) {
      members.push(new Member(`m${members.length}`, members[0].endpoint, everyMs))
    }
    await waitUntil(() => members.every(({ whole }) => whole === nodes), 120_000)
    const spreadMs = performance.now() - started
    const missing = members.filter(({ whole }) => whole < nodes).length
    const times = []
    for (let i = 0; i < kills; i++) {
      await sleep(pauseMs)
      const victim = members.pop()
      dead.add(victim.id)
      const at = performance.timeOrigin + performance.now()
      victim.child.kill('SIGKILL')
      const saw = ({ events }) =>
        events.find(({ member, state }) => member === victim.id && state === 'faulty')
      await waitUntil(() => members.every(saw), 20_000)
      times.push(...members.map((member) => (saw(member)?.t ?? Infinity) - at))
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

/** One column for each run. */
export function describeState(runs) {
  const row = (name, cell) => [name, ...runs.map((figures) => cell(figures))]
  return table(`${runs[0].nodes} processes with 60 KiB of state each`, [
    row('all of it rewritten every', ({ everyMs }) => (everyMs > 0 ? `${everyMs} ms` : 'never')),
    row('all have all, ms after the first start', ({ spreadMs }) => spreadMs.toFixed(0)),
    row('members that have not all', ({ missing }) => String(missing)),
    row('kill −9 known to all, median ms', ({ killMedianMs }) => killMedianMs.toFixed(0)),
    row('  p99', ({ killP99Ms }) => killP99Ms.toFixed(0)),
    row('healthy members declared dead', ({ falseFaulty }) => String(falseFaulty)),
  ])
}
