import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import '../support/children.js'
import { noPostgres, startPostgres } from '../support/postgres.js'

// Code that creates a hidden class for each object slows down every function that reads the object.

const KEYS = 1_000
/** Matches a new hidden class in V8's log. Symbols are omitted, because each `AbortSignal` adds some. */
const TRANSITION = /^map,Transition,.*,(\w+)$/gm

async function checkHiddenClasses(t: Test, ...args: string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'gyre-hidden-classes-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const log = join(folder, 'v8.log')
  const flags = ['--log-maps', '--no-log-maps-details', '--no-logfile-per-isolate']
  const program = ['test/entities/mixed-work-program.js', String(KEYS), ...args]
  await promisify(execFile)(process.execPath, [...flags, `--logfile=${log}`, ...program], {
    timeout: 180_000,
  })
  const counts = new Map<string, number>()
  for (const [, name] of readFileSync(log, 'utf8').matchAll(TRANSITION)) {
    counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  t.ok(counts.has('rootFloor'), 'the log contains the hidden classes of calls')
  const frequent = [...counts].filter(([, count]) => count > KEYS / 2)
  t.strictSame(frequent, [], 'no property creates a hidden class for each operation')
}

t.test('calls and background work share their hidden classes on the memory store', (t) => {
  return checkHiddenClasses(t)
})

t.test(
  'calls and background work share their hidden classes on PostgreSQL',
  { skip: noPostgres },
  async (t) => {
    const server = await startPostgres()
    t.teardown(() => server.stop())
    await checkHiddenClasses(t, server.url)
  },
)

t.test('the optimised code of calls and jobs outlasts a shrinking of the heap', async (t) => {
  const tiers = [
    '--no-concurrent-recompilation',
    '--no-maglev',
    '--invocation-count-for-turbofan=300',
  ]
  const flags = ['--expose-gc', '--trace-opt', '--trace-deopt', ...tiers]
  const program = 'test/entities/paused-work-program.js'
  const options = { timeout: 180_000, maxBuffer: 100_000_000 }
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, program], options)
  const count = (pattern: RegExp): number => stdout.match(pattern)?.length ?? 0
  const [optimised, discarded] = [count(/completed compiling/g), count(/weak objects cleared/g)]
  // V8 discards about a twelfth of the code, and a fifth without the unused instances.
  t.ok(discarded > 0 && discarded < optimised / 7, `${discarded} of ${optimised} functions`)
})
