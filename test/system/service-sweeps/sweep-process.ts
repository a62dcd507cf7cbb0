import { execFile } from 'node:child_process'
import '../../support/children.js'

/** Resolves with the exit code and the output of a sweep. */
export function sweep(...args: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    const command = ['test/system/service-sweeps/main.js', ...args]
    execFile(process.execPath, command, (error, stdout, stderr) => {
      resolve({ code: error?.code ?? error?.signal ?? 0, output: stdout + stderr })
    })
  })
}
