import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'
import '../support/children.js'

export interface Answer {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Runs a CLI command of the given build, and resolves with its exit code and output. */
export function run(build: string, ...args: string[]): Promise<Answer> {
  // Without the flag, optimising the HTTP parser of `fetch` takes a quarter of a command's CPU time.
  return runNode(['--liftoff-only', join(build, 'dist/lib/cli/main.js'), ...args])
}

/** Runs Node.js with the given arguments, and resolves with its exit code and output. */
export function runNode(command: readonly string[]): Promise<Answer> {
  return new Promise((resolve) => {
    execFile(process.execPath, command, { maxBuffer: 1e8 }, (error, out, err) => {
      resolve({ code: Number(error?.code ?? 0), out, err })
    })
  })
}

/**
 * Starts `gyre agent` from the given build. Once the agent is ready, resolves with a function that
 * stops it, and that checks that it has reported no faults other than the `expected` ones.
 */
export async function agent(
  t: Test,
  build: string,
  ...args: string[]
): Promise<(expected?: RegExp) => Promise<void>> {
  const command = [join(build, 'dist/lib/cli/main.js'), 'agent', '--json', ...args]
  const child = spawn(process.execPath, command, { stdio: 'pipe' })
  t.teardown(() => child.kill('SIGKILL'))
  const faults: string[] = []
  let said = ''
  child.stderr.on('data', (text) => (said += text))
  await new Promise<void>((resolve, reject) => {
    child.once('exit', (code) => reject(new Error(`the agent ended with ${code}: ${said}`)))
    createInterface({ input: child.stdout }).on('line', (line) => {
      const { event, ...rest } = JSON.parse(line)
      if (event === 'fault') faults.push(JSON.stringify(rest))
      if (event === 'observed') resolve()
    })
  })
  return async (expected) => {
    const ended = once(child, 'exit')
    child.kill('SIGTERM')
    t.same(await ended, [0, null])
    // The agent is the only member of its ring, so it is expected to report lost state when it
    // leaves.
    const isLastLeave = /ring \\"users\\" is lost: this member left/
    t.same(
      faults.filter((fault) => !isLastLeave.test(fault) && !expected?.test(fault)),
      [],
    )
    // An agent that cannot read a file only logs a warning and starts without the file, so check
    // stderr too.
    t.notMatch(said, /ignored|cannot/)
  }
}
