// What it costs a process to load gyre, and an agent to be there, beside a Node that does nothing.
import { execFileSync } from 'node:child_process'
import { AgentProcess } from './agent-process.js'
import { median, sleep, table, waitUntil } from './report.js'

const TELL = `
const { user, system } = process.cpuUsage()
console.log(JSON.stringify({ cpuMs: (user + system) / 1e3, residentMb: process.memoryUsage.rss() / 2 ** 20 }))`

/** Processor time and memory of a new process, from its start until it has run `code`. */
function costOf(code) {
  const flags = ['--input-type=module', '-e', `${code}\n${TELL}`]
  return JSON.parse(execFileSync(process.execPath, flags, { encoding: 'utf8' }))
}

async function freshAgentMb() {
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
  const pairs = Array.from({ length: rounds }, () => [costOf(''), costOf(`import 'gyre'`)])
  const [bare, loaded] = [0, 1].map((at) => ({
    cpuMs: median(pairs.map((pair) => pair[at].cpuMs)),
    residentMb: median(pairs.map((pair) => pair[at].residentMb)),
  }))
  const sizes = []
  while (sizes.length < agents) sizes.push(await freshAgentMb())
  return { bare, loaded, agentMb: median(sizes) }
}

export function describeStart({ bare, loaded, agentMb }) {
  const row = (name, { cpuMs, residentMb }) => [
    name,
    cpuMs?.toFixed(0) ?? '',
    residentMb?.toFixed(1) ?? '',
  ]
  return table('a new process, median', [
    ['', 'CPU ms', 'resident MB'],
    row('Node alone: the floor', bare),
    row("with import 'gyre'", loaded),
    row('gyre agent, alone', { residentMb: agentMb }),
  ])
}
