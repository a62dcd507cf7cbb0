// Defines which test files each npm script runs. The suffix of a file selects its suite:
//
//     NAME.test.ts         `npm test`. The files of one folder share a process.
//     NAME.slow.test.ts    `npm run test:long`. The file needs much CPU time, and no real time.
//     NAME.real.test.ts    `npm run test:long`. The file uses real time, sockets or processes.
//     NAME.alone.test.ts   `npm run test:long`. The file is sensitive to load, and runs alone.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'

const testFiles = readdirSync('test', { recursive: true })
  .map((path) => `test/${path.replaceAll('\\', '/')}`)
  .filter((file) => file.endsWith('.test.ts'))
  .sort()
const releasedFiles = testFiles.filter((file) => file.startsWith('test/released/'))

const filesOf = (kind) => {
  return testFiles.filter((file) => {
    const suffix = /\.(slow|real|alone)\.test\.ts$/.exec(file)?.[1] ?? 'quick'
    return suffix === kind && !releasedFiles.includes(file)
  })
}

/** Writes one file for each top-level folder that imports the folder's tests, to save their startup cost. */
function groupByFolder(files) {
  const folderOf = (file) => file.split('/')[1].split('.')[0]
  mkdirSync('.tap/groups', { recursive: true })
  return [...new Set(files.map(folderOf))].map((folder) => {
    const members = files.filter((file) => folderOf(file) === folder)
    const group = `.tap/groups/${folder}.test.js`
    writeFileSync(group, members.map((file) => `import '../../${file}'\n`).join(''))
    return group
  })
}

/** Whether a test file runs more seeds or rounds if TEST_ROUNDS is "all". */
const hasRounds = (file) => readFileSync(file, 'utf8').includes("/support/rounds.js'")

/**
 * @typedef Phase
 * @property {readonly string[]} files
 * @property {readonly string[]} [tapFlags] Additional flags for tap.
 */

/** @type {Readonly<Record<string, { env?: Record<string, string>, phases: readonly Phase[] }>>} */
export const SUITES = {
  quick: { phases: [{ files: groupByFolder(filesOf('quick')) }] },
  long: {
    env: { TEST_ROUNDS: 'all' },
    phases: [
      {
        files: [...filesOf('slow'), ...filesOf('quick').filter(hasRounds)],
        tapFlags: ['--timeout=1800'],
      },
      { files: filesOf('real'), tapFlags: ['--timeout=1800'] },
      { files: filesOf('alone'), tapFlags: ['--timeout=1800', '--jobs=1'] },
    ],
  },
  // The product tests that run on every supported operating system and Node.js version.
  systems: {
    phases: [
      {
        files: groupByFolder(
          filesOf('quick').filter((file) => !/^test\/(docs|architecture)\b/.test(file)),
        ),
      },
    ],
  },
  networks: {
    env: { NETWORKS: 'slow' },
    phases: [{ files: ['test/system/namespaces.alone.test.ts'], tapFlags: ['--timeout=1800'] }],
  },
  released: { phases: [{ files: releasedFiles, tapFlags: ['--jobs=2', '--timeout=600'] }] },
}
