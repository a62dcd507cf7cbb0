import { execFile } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import '../../support/children.js'
import { isSoak } from '../../support/soak.js'
import { BUN } from '../../support/runtimes.js'
import { TestDisk, withoutDisks } from '../../support/test-disk.js'

// Tests members whose disk is really full, or whose log another SQLite process deletes.

type Driver = readonly [name: string, runtime: string | undefined]

const PROGRAM = 'test/databases/sqlite/counter-program.js'
const DRIVERS: readonly Driver[] = [
  ['node:sqlite', process.execPath],
  ['better-sqlite3', process.execPath],
  ['bun:sqlite', BUN],
]
const env = { ...process.env, NODE_OPTIONS: '' }
const noDisks = withoutDisks()

/** Resolves with the results of the steps, or with the error if the member has not reached its end. */
function run([name, runtime]: Driver, folder: string, steps: string): Promise<string[]> {
  const args = [PROGRAM, name, join(folder, 'data.db'), ...steps.split(' ')]
  return new Promise((resolve) => {
    execFile(runtime!, args, { env }, (error, stdout, stderr) => {
      resolve(
        error?.signal === 'SIGKILL' ? stdout.trim().split('\n') : [`${error?.signal}: ${stderr}`],
      )
    })
  })
}

t.test('no call is acknowledged after a backup has deleted the log', async (t) => {
  const folder = t.testdir()
  const results = await run(DRIVERS[0], folder, 'add readFiles backUp addOrFault')
  t.match(results, [/^1$/, /data\.db-wal" was deleted/])
  t.same(await run(DRIVERS[0], folder, 'read'), ['1'])
})

for (const driver of isSoak ? DRIVERS : DRIVERS.slice(0, 1)) {
  const [name, runtime] = driver
  const skip = runtime === undefined ? 'needs Bun' : noDisks

  t.test(`a member starts on a full disk with ${name}`, { skip }, async (t) => {
    const disk = new TestDisk(t)
    t.same(await run(driver, disk.at, 'add add'), ['1', '2'])
    disk.fill()
    t.same(await run(driver, disk.at, 'read'), ['2'], 'it serves reads')
    t.same(await run(driver, disk.at, 'read freeSpace add close'), ['2', '3'], 'it resumes writing')
    disk.fill()
    t.same(await run(driver, disk.at, 'freeSpace add'), ['4'], 'it also starts without its log')
  })
}
