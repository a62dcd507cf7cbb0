// `node FILE` and `node --test FILE` only define a simulation, and would report a pass without
// running it. The simulations of such a file therefore run before the process exits.
import { realpathSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

let unrun: (() => Promise<unknown>)[] = []

/** `frame` is the stack frame that has defined the simulation. An imported file is left alone. */
export function runAtExitIfMain(frame: string, run: () => Promise<unknown>): void {
  if (!isInMainFile(frame)) return
  unrun.push(run)
  process.off('beforeExit', runAll).once('beforeExit', runAll)
}

/** A file that runs any simulation itself has chosen what to run. */
export function cancelRunsAtExit(): void {
  unrun = []
}

/** A failure is an unhandled rejection, which prints the error and sets the exit code. */
async function runAll(): Promise<void> {
  for (const run of unrun.splice(0)) await run()
}

function isInMainFile(frame: string): boolean {
  try {
    const file = realpathSync(process.argv[1])
    return [file, pathToFileURL(file).href].some((name) => frame.includes(`${name}:`))
  } catch {
    // The REPL and `node --eval` have no such file.
    return false
  }
}
