// A replay token contains every fault of its run, so the token of a long run is too long for a
// command line. Such a token is passed in a file instead.
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { SimError } from '../plans/sim-error.js'
import { catalogue } from './catalogue.js'
import { decodeToken } from './token.js'

/** cmd.exe accepts the shortest commands, of 8,191 characters including paths and flags. */
const MAX_ARGUMENT_LENGTH = 7_500

/** The name needs no quoting in any shell, and differs for each token. */
function fileNameOf(token: string): string {
  return `gyre-replay-${createHash('sha256').update(token).digest('hex').slice(0, 12)}.txt`
}

function needsSelfTests(token: string): boolean {
  try {
    const { plant, module = '' } = decodeToken(token).plan
    return plant !== undefined || catalogue.simulations.has(module)
  } catch {
    // A merged result can contain the tokens of another version.
    return false
  }
}

function replayCommandOf(token: string): string {
  return needsSelfTests(token) ? 'npm run sim -- replay' : 'gyre sim replay'
}

/** Returns the command that replays a token, for a report that may be read on another machine. */
export function replayInstructions(token: string): string {
  if (token.length <= MAX_ARGUMENT_LENGTH) return `${replayCommandOf(token)} ${token}`
  const file = fileNameOf(token)
  return `${replayCommandOf(token)} ${file}\nFirst save the following replay token as ${file}:\n${token}`
}

/** Returns the command that replays a token, and saves a long token in the working directory. */
export function prepareReplay(token: string): string {
  if (token.length <= MAX_ARGUMENT_LENGTH) return replayInstructions(token)
  const file = fileNameOf(token)
  try {
    writeFileSync(file, `${token}\n`)
    return `${replayCommandOf(token)} ${file}`
  } catch {
    // A read-only directory must not hide the failure that is being reported.
    return replayInstructions(token)
  }
}

/**
 * Returns the contents of the file that an argument names, or else the argument itself.
 *
 * @throws SimError `USAGE` if the file cannot be read
 */
export function readTokenArgument(argument: string): string {
  if (!argument.endsWith('.txt') && !existsSync(argument)) return argument
  try {
    return readFileSync(argument, 'utf8')
  } catch (error) {
    const remedy = "run the failed seed with 'gyre sim run' to get its replay token again"
    throw new SimError('USAGE', `cannot read ${argument}: ${(error as Error).message}; ${remedy}`)
  }
}
