// Defines which test files each npm script runs. A suite is a list of phases that run one after another.
// Within a phase, tap runs three files at a time, in alphabetical order.
import { readdirSync, readFileSync } from 'node:fs'

const testFiles = readdirSync('test', { recursive: true })
  .map((path) => `test/${path.replaceAll('\\', '/')}`)
  .filter((file) => file.endsWith('.test.ts'))

/** Returns the test files that lie directly in the given folders. */
const filesIn = (...folders) => {
  return testFiles.filter((file) => folders.includes(file.slice(0, file.lastIndexOf('/'))))
}

/** Top-level test files that are too slow for `npm test`. The long suite runs them instead. */
const SLOW_FILES = ['test/cluster-slow.test.ts', 'test/sim-slow.test.ts', 'test/snippets.test.ts']

/**
 * The group file that `npm run test:systems` runs. The long suite runs the group's files
 * separately, with the full number of iterations.
 */
const SIMULATIONS_GROUP = 'test/simulations.test.ts'

/**
 * Files in test/long that do not depend on real time, and can therefore run in parallel with other
 * tests.
 */
const LOAD_TOLERANT_FILES = [
  'test/long/aged-cluster.test.ts',
  'test/long/consumers.test.ts',
  'test/long/negative-controls.test.ts',
  'test/long/documents.test.ts',
  'test/long/rings.test.ts',
  'test/long/site.test.ts',
]

/**
 * Whether a test file uses a reduced number of seeds or rounds by default. Setting TEST_ROUNDS to
 * "all" runs the full number.
 */
const hasRounds = (file) => readFileSync(file, 'utf8').includes("/base/rounds.js'")

const quickFiles = filesIn('test').filter((file) => {
  return file !== SIMULATIONS_GROUP && !SLOW_FILES.includes(file)
})
const realTimeFiles = filesIn('test/long', 'test/net', 'test/observe').filter((file) => {
  return !LOAD_TOLERANT_FILES.includes(file)
})
const cpuBoundFiles = [
  ...SLOW_FILES,
  ...LOAD_TOLERANT_FILES,
  ...filesIn('test/oracle', 'test/simulations'),
  ...testFiles.filter((file) => hasRounds(file) && !realTimeFiles.includes(file)),
]

/**
 * @typedef Phase
 * @property {readonly string[]} files
 * @property {readonly string[]} [tapFlags] Additional flags for tap.
 */

/** @type {Readonly<Record<string, { env?: Record<string, string>, phases: readonly Phase[] }>>} */
export const SUITES = {
  quick: { phases: [{ files: quickFiles }] },
  long: {
    env: { TEST_ROUNDS: 'all' },
    phases: [
      { files: [...new Set(cpuBoundFiles)], tapFlags: ['--timeout=1800'] },
      // These files are the most sensitive to load, so each file in test/long runs alone.
      { files: realTimeFiles, tapFlags: ['--timeout=1800', '--serial=test/long'] },
    ],
  },
  // The product tests that run on every supported operating system and Node.js version.
  systems: {
    phases: [
      {
        files: [
          'test/cluster.test.ts',
          'test/cluster-rings.test.ts',
          'test/cluster-slow.test.ts',
          'test/core.test.ts',
          'test/ownership.test.ts',
          'test/service.test.ts',
          'test/sim.test.ts',
          'test/sim-slow.test.ts',
          SIMULATIONS_GROUP,
        ],
      },
    ],
  },
  networks: {
    env: { NETWORKS: 'slow' },
    phases: [{ files: ['test/long/namespaces.test.ts'], tapFlags: ['--timeout=1800'] }],
  },
  released: {
    phases: [{ files: filesIn('test/released'), tapFlags: ['--jobs=2', '--timeout=600'] }],
  },
}
