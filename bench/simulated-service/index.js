// Compares the cost of simulating a service through its entry file and as a function.
import { simulate } from 'gyre/sim'
import { cpuSeconds, formatNumber, median, table } from '../report.js'

const NODES = 3
const REQUESTS_PER_SECOND = [0, 10]

export async function benchSimulatedService({ trials = 5, seconds = 60 } = {}) {
  const { startService } = await import('./service.js')
  const exec = (node) => node.exec(new URL('service.js', import.meta.url), { args: ['--serve'] })
  const rows = []
  for (const load of REQUESTS_PER_SECOND) {
    const [asEntry, asFunction] = [[], []]
    for (let seed = 0; seed <= trials; seed++) {
      asEntry.push(await speedOf(exec, seed, load, seconds))
      asFunction.push(await speedOf(startService, seed, load, seconds))
    }
    // The first trial compiles the code.
    rows.push({ load, asEntry: median(asEntry.slice(1)), asFunction: median(asFunction.slice(1)) })
  }
  return rows
}

async function speedOf(program, seed, load, seconds) {
  const started = cpuSeconds()
  await simulate({ nodes: NODES, seed, program }, async (world) => {
    for (let second = 1; second <= seconds; second++) {
      await world.sleep(Math.max(0, 1_000 * second - world.now))
      for (let user = 0; user < load; user++) {
        const response = await fetch(`http://node-${user % NODES}:3000/visits/user-${user}`)
        const body = await response.text()
        if (!response.ok) throw new Error(`a request failed with ${response.status}: ${body}`)
      }
    }
  })
  return seconds / (cpuSeconds() - started)
}

export function describeSimulatedService(rows) {
  return table('Simulated seconds per CPU second', [
    ['Requests per second', 'Entry file', 'Function', 'CPU time of the entry file, relative'],
    ...rows.map(({ load, asEntry, asFunction }) => [
      formatNumber(load),
      formatNumber(asEntry),
      formatNumber(asFunction),
      formatNumber(asFunction / asEntry, 2),
    ]),
  ])
}
