import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { SimError } from '../plans/sim-error.js'
import type { Plan } from '../plans/plan.js'

/** The contents of a replay token: everything that is needed to reproduce a run. */
export interface Token {
  readonly plan: Plan
  readonly seed: number
  /** The name of the check that failed, or an empty string if the run passed. */
  readonly check: string
  /** The upper limits on the run's metrics. */
  readonly expect?: Readonly<Record<string, number>>
  /**
   * The trace hash of the original run. A replay with a different hash has not reproduced the run.
   */
  readonly hash: string
}

/**
 * The version of the token format. Increase it whenever a change makes the same plan and seed
 * produce a different run than in the last release. Old tokens are then rejected. `npm run
 * released` detects such changes.
 */
const VERSION = 15
/** Scenarios have given the same runs since this version. Increase it too if one of them changes. */
const MIN_SCENARIO_VERSION = 15
const PREFIX = 'gyre'

/**
 * Encodes a replay token as a compact string without whitespace, for use with `gyre sim replay`.
 */
export function encodeToken(token: Token): string {
  const bytes = deflateRawSync(JSON.stringify(token), { level: 9 })
  return `${PREFIX}${VERSION}.${bytes.toString('base64url')}`
}

/**
 * Decodes a replay token.
 *
 * @throws SimError `USAGE` if the text is not a valid token, or comes from an incompatible version
 * of gyre
 */
export function decodeToken(text: string): Token {
  const [, version, body] = /^gyre(\d+)\.([\w-]+)$/.exec(text.trim()) ?? []
  if (body === undefined) {
    throw new SimError(
      'USAGE',
      `expected a replay token from a previous run, got "${text.slice(0, 40)}"`,
    )
  }
  checkVersion(Number(version), MIN_SCENARIO_VERSION)
  const token = parseBody(body)
  if (token.plan?.module !== undefined) checkVersion(Number(version), VERSION)
  return token
}

function checkVersion(version: number, minVersion: number): void {
  if (version >= minVersion && version <= VERSION) return
  const age = version < VERSION ? 'an older' : 'a newer'
  const sentence = `cannot replay this token because it comes from ${age} version of gyre; use the version that created it`
  throw new SimError('USAGE', sentence)
}

function parseBody(body: string): Token {
  try {
    return JSON.parse(inflateRawSync(Buffer.from(body, 'base64url')).toString()) as Token
  } catch {
    throw new SimError(
      'USAGE',
      'the replay token is corrupted; check that you copied all of it, without spaces',
    )
  }
}
