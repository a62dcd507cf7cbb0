// Real processes that do not run for a while: some are stopped (SIGSTOP) for a part of every few
// seconds, one blocks its own event loop. A member that runs must never be declared dead.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { AgentProcess } from './agent-process.js'
import { sleep, table, waitUntil } from './report.js'

const BUSY = fileURLToPath(new URL('./busy-member.js', import.meta.url))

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
    busy = spawn(process.execPath, [BUSY, first.endpoint, profile], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    let said = ''
    busy.stdout.on('data', (piece) => (said += piece))
    await waitUntil(() => agents.every((agent) => agent.states.get('busy') === 'alive'))
    // At first no other process is stopped: so the busy one has no good reason to accuse any.
    await sleep((seconds / 2) * 1_000)
    busy.kill('SIGTERM')
    await new Promise((resolve) => busy.once('close', resolve))
    const busyCalledFaulty = deathsIn(agents).filter(([, member]) => member === 'busy').length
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
    const names = new Set(victims.map(({ id }) => id))
    const deaths = deathsIn(agents)
    const ofRunning = deaths.filter(([, member]) => !names.has(member))
    return {
      nodes,
      stopped,
      seconds,
      runningCalledFaulty: ofRunning.length,
      byRunning: ofRunning.filter(([id]) => !names.has(id)).length,
      stoppedCalledFaulty: deaths.filter(([, member]) => names.has(member)).length,
      busyCalledFaulty,
      ...JSON.parse(said),
    }
  } finally {
    busy?.kill('SIGKILL')
    for (const { child } of agents) child.kill('SIGKILL')
    await Promise.all(agents.map((agent) => agent.exited))
  }
}

/** Each verdict, as ids: the member that declared another one faulty, and that one. */
function deathsIn(agents) {
  return agents.flatMap(({ id, events }) => {
    return events.filter(({ state }) => state === 'faulty').map(({ member }) => [id, member])
  })
}

export function describeStopped(figures) {
  const { nodes, stopped, seconds, runningCalledFaulty, busyCalledFaulty } = figures
  const { stoppedCalledFaulty, accusations, verdicts } = figures
  return table(`${nodes} processes, ${stopped} of them stopped now and then, ${seconds} s`, [
    ['', 'gyre', 'bound'],
    ['running ones declared dead', String(runningCalledFaulty), '0'],
    ['stopped ones declared dead', String(stoppedCalledFaulty), ''],
    ['one with a blocked event loop: declared dead', String(busyCalledFaulty), '0'],
    ['… accuses others', String(accusations), '0'],
    ['… declares others dead', String(verdicts), '0'],
  ])
}
