import { fileURLToPath } from 'node:url'
import { MemberProcess } from './member-process.js'

export const CLI_PATH = fileURLToPath(new URL('../dist/lib/cli/main.js', import.meta.url))

/** A `gyre agent` child process. */
export class AgentProcess extends MemberProcess {
  constructor(id, seed, profile, ...extraFlags) {
    const seeds = seed === undefined ? [] : ['--seed', seed]
    const flags = ['agent', '--json', '--id', id, '--profile', profile, ...seeds, ...extraFlags]
    super(id, process.execPath, [CLI_PATH, ...flags])
  }
}
