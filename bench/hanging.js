// Members whose event loop stands still for 5 of every 8 seconds, with and without a thread that answers for them: how
// often others call them dead, and how many slots they lose.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { AgentProcess } from './agent-process.js'
import { sleep, table, waitUntil } from './report.js'

const RINGS = ['--ring', 'patient:256', '--ring', 'quick:256']
const MEMBER = fileURLToPath(new URL('./hanging-member.js', import.meta.url))

/** @param {{ nodes?: number, hanging?: number, seconds?: number, profile?: string }} sizes */
export async function benchHanging(sizes = {}) {
  const { nodes = 40, hanging = 8, seconds = 60, profile = 'lan' } = sizes
  const figures = []
  for (const thread of [false, true]) {
    const agents = []
    const children = []
    try {
      agents.push(new AgentProcess('agent-0', undefined, profile, ...RINGS))
      await waitUntil(() => agents[0].endpoint !== undefined)
      const { endpoint } = agents[0]
      for (let i = 1; i < nodes; i++) {
        agents.push(new AgentProcess(`agent-${i}`, endpoint, profile, ...RINGS))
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
      const ofHanging = verdicts.filter((member) => member.startsWith('hangs'))
      figures.push({
        thread,
        verdicts: ofHanging.length,
        dead: new Set(ofHanging).size,
        others: verdicts.length - ofHanging.length,
        lost,
      })
    } finally {
      for (const child of children) child.kill('SIGKILL')
      for (const { child } of agents) child.kill('SIGKILL')
      await Promise.all(agents.map((agent) => agent.exited))
    }
  }
  return figures
}

export function describeHanging(figures) {
  const rows = figures.map(({ thread, dead, verdicts, others, lost }) => {
    const counts = [dead, verdicts, others, lost.patient, lost.quick]
    return [thread ? 'thread: true' : 'without', ...counts.map(String)]
  })
  const head = [
    '',
    'declared dead',
    'by members, in all',
    'verdicts on others',
    'slots lost: patient',
    'quick',
  ]
  return table('members that stand still for 5 of every 8 seconds', [head, ...rows])
}
