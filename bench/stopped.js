// Checks that paused processes do not cause healthy members to be declared faulty. Some members are
// repeatedly paused with SIGSTOP, and one member blocks its own event loop. A member that keeps
// running must never be declared faulty.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { AgentProcess } from './agent-process.js'
import { sleep, table, waitUntil } from './report.js'

const BUSY_MEMBER = fileURLToPath(new URL('./children/busy-member.js', import.meta.url))

/**
 * @param {{ nodes?: number, stopped?: number, stopMs?: number, everyMs?: number, seconds?: number,
 *   profile?: string }} sizes
 */
export async function benchStopped(sizes = {}) {
  const { nodes = 48, stopped = 8, stopMs = 3_000, everyMs = 6_000 } = sizes
  const { seconds = 120, profile = 'lan' } = sizes
  const agents = []
  let busy
  try {
    const first = new AgentProcess('agent-0', undefined, profile)
    agents.push(first)
    await waitUntil(() => first.endpoint !== undefined)
    for (let i = 1; i < nodes; i++)
      agents.push(new AgentProcess(`agent-${i}`, first.endpoint, profile))
    const ids = agents.map(({ id }) => id)
    await waitUntil(() => agents.every((agent) => agent.seesAlive(ids)), 60_000)
    busy = spawn(process.execPath, [BUSY_MEMBER, first.endpoint, profile], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    let output = ''
    busy.stdout.on('data', (chunk) => (output += chunk))
    await waitUntil(() => agents.every((agent) => agent.states.get('busy') === 'alive'))
    // No process is paused during this first phase, so any suspicion that the busy member raises is
    // a false positive.
    await sleep((seconds / 2) * 1_000)
    busy.kill('SIGTERM')
    await new Promise((resolve) => busy.once('close', resolve))
    const busyCalledFaulty = listVerdicts(agents).filter(([, member]) => member === 'busy').length
    const victims = agents.slice(1, 1 + stopped)
    for (const agent of agents) agent.events.length = 0
    const end = performance.now() + seconds * 1_000
    while (performance.now() < end) {
      for (const { child } of victims) child.kill('SIGSTOP')
      await sleep(stopMs)
      for (const { child } of victims) child.kill('SIGCONT')
      await sleep(everyMs - stopMs)
    }
    await sleep(1_000)
    const victimIds = new Set(victims.map(({ id }) => id))
    const allVerdicts = listVerdicts(agents)
    const runningVerdicts = allVerdicts.filter(([, member]) => !victimIds.has(member))
    return {
      nodes,
      stopped,
      seconds,
      runningCalledFaulty: runningVerdicts.length,
      byRunning: runningVerdicts.filter(([id]) => !victimIds.has(id)).length,
      stoppedCalledFaulty: allVerdicts.filter(([, member]) => victimIds.has(member)).length,
      busyCalledFaulty,
      ...JSON.parse(output),
    }
  } finally {
    busy?.kill('SIGKILL')
    for (const { child } of agents) child.kill('SIGKILL')
    await Promise.all(agents.map((agent) => agent.exited))
  }
}

/**
 * Returns a pair of ids for each time that a member was declared faulty: the reporting member and
 * the reported member.
 */
function listVerdicts(agents) {
  return agents.flatMap(({ id, events }) => {
    return events.filter(({ state }) => state === 'faulty').map(({ member }) => [id, member])
  })
}

export function describeStopped(results) {
  const { nodes, stopped, seconds, runningCalledFaulty, busyCalledFaulty } = results
  const { stoppedCalledFaulty, accusations, verdicts } = results
  return table(`${nodes} processes, of which ${stopped} are paused repeatedly for ${seconds} s`, [
    ['Event', 'Count'],
    ['A running member is declared faulty', String(runningCalledFaulty)],
    ['A paused member is declared faulty', String(stoppedCalledFaulty)],
    ['The member with a blocked event loop is declared faulty', String(busyCalledFaulty)],
    ['The member with a blocked event loop suspects another member', String(accusations)],
    ['The member with a blocked event loop declares another member faulty', String(verdicts)],
  ])
}
