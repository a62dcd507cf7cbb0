// Provides the build of an earlier release, so that a benchmark can compare with it in the same run.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'

/** The commit of the release that the benchmarks compare with. */
export const BASELINE = 'eb36b06'

/** The first release with entities, which `--set compare=1` measures beside the current build. */
export const COMPARED_RELEASE = '79058e3'

/** Returns the folder of a release. The first call builds the release, which takes a minute. */
export function baselineFolder(release = BASELINE) {
  // `--set` passes a commit as a number if its name has only digits.
  const folder = resolve('.released', String(release))
  if (!existsSync(folder)) {
    const args = ['--import=./test/typescript.mjs', 'test/released/build.ts', release]
    execFileSync(process.execPath, args, { stdio: ['ignore', 2, 2] })
  }
  return folder
}
