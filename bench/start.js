// Measures the CPU time and memory needed to import gyre and to start an agent, compared with an
// empty Node.js process.
import { execFileSync } from 'node:child_process'
import { AgentProcess } from './agent-process.js'
import { median, sleep, table, waitUntil } from './report.js'

const PRINT_USAGE = `
const { user, system } = process.cpuUsage()
console.log(JSON.stringify({ cpuMs: (user + system) / 1e3, residentMb: process.memoryUsage.rss() / 2 ** 20 }))`

/** Returns the CPU time and memory that a new process has used after running `code`. */
export function measureProcess(code, cwd) {
  const flags = ['--input-type=module', '-e', `${code}\n${PRINT_USAGE}`]
  return JSON.parse(execFileSync(process.execPath, flags, { cwd, encoding: 'utf8' }))
}

async function measureAgentMemory() {
  const agent = new AgentProcess('fresh', undefined, 'lan')
  try {
    await waitUntil(() => agent.endpoint !== undefined)
    await sleep(500)
    return agent.residentMb()
  } finally {
    agent.child.kill('SIGKILL')
    await agent.exited
  }
}

/** @param {{ rounds?: number, agents?: number }} sizes */
export async function benchStart({ rounds = 21, agents = 5 } = {}) {
  const pairs = Array.from({ length: rounds }, () => [
    measureProcess(''),
    measureProcess(`import 'gyre'`),
  ])
  const [bare, loaded] = [0, 1].map((i) => ({
    cpuMs: median(pairs.map((pair) => pair[i].cpuMs)),
    residentMb: median(pairs.map((pair) => pair[i].residentMb)),
  }))
  const sizes = []
  while (sizes.length < agents) sizes.push(await measureAgentMemory())
  return { bare, loaded, agentMb: median(sizes) }
}

export function describeStart({ bare, loaded, agentMb }) {
  const row = (name, { cpuMs, residentMb }) => [
    name,
    cpuMs?.toFixed(0) ?? '–',
    residentMb?.toFixed(1) ?? '–',
  ]
  return table('Median cost of a new process', [
    ['Process', 'CPU (ms)', 'Resident memory (MB)'],
    row('Node.js alone', bare),
    row('Node.js with gyre imported', loaded),
    row('`gyre agent` without peers', { residentMb: agentMb }),
  ])
}
