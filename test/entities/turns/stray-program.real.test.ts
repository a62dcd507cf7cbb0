import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import '../../support/children.js'
import { isSoak } from '../../support/soak.js'

// Each case is a process of its own. `npm run test:soak -- stray-errors` runs every combination.

const PROGRAM = fileURLToPath(new URL('./stray-program.js', import.meta.url))
const KINDS = ['rejection', 'exception']
const HANDLERS =
  'none unhandledRejection uncaughtException uncaughtExceptionMonitor removed capture'
const MODES = ['strict', 'warn', 'warn-with-error-code', 'none']

/** The kind of error, the application's handler, and the mode of `--unhandled-rejections`. */
type Case = readonly [kind: string, handler: string, mode?: string]

const CASES: readonly Case[] = isSoak
  ? [
      ...KINDS.flatMap((kind) => HANDLERS.split(' ').map((handler) => [kind, handler] as const)),
      ...MODES.map((mode) => ['rejection', 'none', mode] as const),
    ]
  : [
      ['rejection', 'none'],
      ['exception', 'uncaughtException'],
    ]

function run(place: string, [kind, handler, mode = 'throw']: Case) {
  const args = [`--unhandled-rejections=${mode}`, PROGRAM, place, kind, handler]
  return new Promise<{ code: unknown; lines: string[]; isPrinted: boolean }>((resolve) => {
    execFile(process.execPath, args, (error, stdout, stderr) => {
      const lines = stdout.split('\n').filter(Boolean)
      resolve({ code: error?.code ?? 0, lines, isPrinted: stderr.includes('Error: stray') })
    })
  })
}

const isFault = (line: string): boolean => line.startsWith('fault: ')

t.setTimeout(300_000)
t.jobs = 2

for (const one of CASES) {
  const [kind, handler, mode] = one
  t.test(
    `${kind}, with the handler ${handler}${mode ? `, in the mode ${mode}` : ''}`,
    async (t) => {
      const plain = await run('without gyre', one)
      const hasSeenEarlier = ['uncaughtException', 'capture'].includes(handler)
      t.same(
        await run('outside', one),
        { ...plain, isPrinted: plain.isPrinted || hasSeenEarlier },
        'an error outside a turn behaves as without gyre, and no listener can hide it',
      )
      const unchanged = kind === 'exception' ? ['uncontained', 'after'] : ['uncontained']
      for (const place of unchanged) {
        const { lines, ...rest } = await run(place, one)
        const seen = { ...rest, lines: lines.filter((line) => !isFault(line)) }
        t.same(seen, plain, `the error behaves as without gyre (${place})`)
      }
      // In the other modes, Node.js never treats a rejection as fatal, and gyre does not see it.
      if (mode !== undefined && mode !== 'strict') return
      const handled = plain.lines.filter((line) => line !== 'survived')
      const isObserved = kind === 'rejection' && plain.code === 0
      const places = kind === 'rejection' ? ['during', 'after'] : ['during']
      for (const place of isObserved ? [...places, 'explicit'] : places) {
        const { code, lines } = await run(place, one)
        const count =
          place === 'after' ? [] : [`count: ${isObserved && place === 'during' ? 1 : 0}`]
        t.same(
          [code, ...lines.filter((line) => !isFault(line))],
          [0, ...handled, ...count, 'survived'],
          `the error is contained, and the application's handler still runs (${place})`,
        )
        const faults = lines.filter(isFault)
        t.equal(faults.length, 1)
        t.match(faults[0], `leaks("key").${place === 'after' ? place : 'during'}()`)
      }
    },
  )
}
