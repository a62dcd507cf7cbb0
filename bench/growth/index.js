// Counts how the costs of entities grow with the number of hosts, at a constant load for each host. The
// benchmark runs in the simulator, so its results do not depend on the speed of the machine.
import { CURRENT_BUILD, loadBuild } from '../entities/build.js'
import { formatNumber, table } from '../report.js'
import { measureGrowth } from './workload.js'

const DEFAULTS = {
  /** The numbers of hosts and the kinds of store, separated by commas. */
  sizes: '3,10,30,100',
  stores: 'database,memory',
  replacements: 1,
  slots: 1_024,
  /** The folder of the build to measure. */
  build: CURRENT_BUILD,
}

/** Each row has its label, its store, its phase, its counter, and the unit in which it is shown. */
const ROWS = [
  ['Database: requests per call', 'database', 'call', 'requests'],
  ['Database: requests per job', 'database', 'job', 'requests'],
  ['Database: requests per alarm', 'database', 'alarm', 'requests'],
  ['Database: requests per idle host and second', 'database', 'idle', 'requests'],
  ['Database: listings of an alarm', 'database', 'alarm', 'listed'],
  ['Database: listings of a waiting task in a deploy', 'database', 'deploy', 'listed'],
  ['Database: kB sent per call', 'database', 'call', 'bytes', 1e3],
  ['Database: MB sent per replaced host', 'database', 'deploy', 'bytes', 1e6],
  ['Memory: kB sent per call', 'memory', 'call', 'bytes', 1e3],
  ['Memory: kB sent per job', 'memory', 'job', 'bytes', 1e3],
  ['Memory: kB sent per alarm', 'memory', 'alarm', 'bytes', 1e3],
  ['Memory: kB sent per idle host and second', 'memory', 'idle', 'bytes', 1e3],
  ['Memory: MB sent per replaced host', 'memory', 'deploy', 'bytes', 1e6],
  ['Memory: MB sent by the busiest host in a start', 'memory', 'start', 'bytes', 1e6],
]

/** @param {Partial<typeof DEFAULTS>} overrides */
export async function benchGrowth(overrides = {}) {
  const { sizes, stores, build, ...settings } = { ...DEFAULTS, ...overrides }
  const gyre = await loadBuild(build, ['./sim', './entities'])
  const results = []
  for (const store of stores.split(',')) {
    for (const hosts of String(sizes).split(',').map(Number)) {
      const result = await measureGrowth(gyre, { ...settings, hosts, store })
      if (result.failedCalls > 0)
        throw new Error(`${result.failedCalls} calls have failed with ${hosts} hosts (${store})`)
      // A full run takes minutes, so each result is reported as soon as it is known.
      console.error(JSON.stringify(result))
      results.push(result)
    }
  }
  return results
}

export function describeGrowth(results) {
  const sizes = [...new Set(results.map(({ hosts }) => hosts))]
  const rows = ROWS.map(([label, store, phase, counter, unit = 1]) => {
    const cells = sizes.map((hosts) => {
      const result = results.find((one) => one.hosts === hosts && one.store === store)
      const value = result && result[phase][counter] / unit
      return formatNumber(value, value < 1 ? 2 : 1)
    })
    return [label].concat(cells)
  })
  return table('Costs at a constant load for each host', [['Hosts', ...sizes.map(String)], ...rows])
}
