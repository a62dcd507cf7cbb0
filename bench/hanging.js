// Measures how often members with a blocked event loop are declared faulty, and how many slots they
// lose. The affected members block for 5 of every 8 seconds. The benchmark runs both with and
// without the heartbeat thread.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { AgentProcess } from './agent-process.js'
import { sleep, table, waitUntil } from './report.js'

const RING_FLAGS = ['--ring', 'patient:256', '--ring', 'quick:256']
const MEMBER = fileURLToPath(new URL('./children/hanging-member.js', import.meta.url))

/** @param {{ nodes?: number, hanging?: number, seconds?: number, profile?: string }} sizes */
export async function benchHanging(sizes = {}) {
  const { nodes = 40, hanging = 8, seconds = 60, profile = 'lan' } = sizes
  const results = []
  for (const thread of [false, true]) {
    const agents = []
    const children = []
    try {
      agents.push(new AgentProcess('agent-0', undefined, profile, ...RING_FLAGS))
      await waitUntil(() => agents[0].endpoint !== undefined)
      const { endpoint } = agents[0]
      for (let i = 1; i < nodes; i++) {
        agents.push(new AgentProcess(`agent-${i}`, endpoint, profile, ...RING_FLAGS))
      }
      for (let i = 0; i < hanging; i++) {
        const args = [MEMBER, `hangs-${i}`, endpoint, profile, String(thread)]
        children.push(spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] }))
      }
      await Promise.all(children.map((child) => once(child.stdout, 'data')))
      const lost = { patient: 0, quick: 0 }
      for (const { stdout } of children) {
        createInterface({ input: stdout }).on('line', (line) => {
          if (line.startsWith('{')) lost[JSON.parse(line).ring] += JSON.parse(line).lost
        })
      }
      await sleep(seconds * 1_000)
      const verdicts = agents.flatMap(({ events }) => {
        return events.filter(({ state }) => state === 'faulty').map(({ member }) => member)
      })
      const hangingVerdicts = verdicts.filter((member) => member.startsWith('hangs'))
      results.push({
        thread,
        verdicts: hangingVerdicts.length,
        dead: new Set(hangingVerdicts).size,
        others: verdicts.length - hangingVerdicts.length,
        lost,
      })
    } finally {
      for (const child of children) child.kill('SIGKILL')
      for (const { child } of agents) child.kill('SIGKILL')
      await Promise.all(agents.map((agent) => agent.exited))
    }
  }
  return results
}

export function describeHanging(results) {
  const rows = results.map(({ thread, dead, verdicts, others, lost }) => {
    const counts = [dead, verdicts, others, lost.patient, lost.quick]
    return [thread ? 'thread: true' : 'thread: false', ...counts.map(String)]
  })
  const head = [
    'Option',
    'Blocked members declared faulty',
    'Reports of those verdicts',
    'Reports about healthy members',
    'Slots lost (hangMs 8 s)',
    'Slots lost (hangMs 2 s)',
  ]
  return table('Members that block for 5 of every 8 seconds', [head, ...rows])
}
