import { execFile } from 'node:child_process'
import { buildChecked } from '../../../build/checked.js'
import { SIMULATION_FLAGS } from '../../runner/v8-flags.js'
import '../../support/children.js'

let build: Promise<string> | undefined

/** Resolves with the exit code and the output of a sweep. All sweeps of a process share one build. */
export async function sweep(...args: string[]): Promise<{ code: unknown; output: string }> {
  const main = ['test/system/service-sweeps/main.js', '--build', await (build ??= buildChecked())]
  return new Promise((resolve) => {
    execFile(process.execPath, [...SIMULATION_FLAGS, ...main, ...args], (error, stdout, stderr) => {
      resolve({ code: error?.code ?? error?.signal ?? 0, output: stdout + stderr })
    })
  })
}
