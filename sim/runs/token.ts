import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { SimError } from '../plans/sim-error.js'
import type { Plan } from '../plans/plan.js'

/** All that is needed to repeat a run. */
export interface Token {
  readonly plan: Plan
  readonly seed: number
  /** The check that failed; empty: none did. */
  readonly check: string
  /** The upper bounds of its figures. */
  readonly expect?: Readonly<Record<string, number>>
  /** The trace hash of the run. If a replay has another hash, it is not the same run. */
  readonly hash: string
}

/**
 * Raise it once plans or runs differ from those of the last release: its tokens would give another run,
 * and are refused. `npm run released` compares them.
 */
const VERSION = 3
const PREFIX = 'gyre'

/** A token as one word of text. */
export function encodeToken(token: Token): string {
  const bytes = deflateRawSync(JSON.stringify(token), { level: 9 })
  return `${PREFIX}${VERSION}.${bytes.toString('base64url')}`
}

/** @throws SimError `USAGE` for what is no token, or one of another version. */
export function decodeToken(text: string): Token {
  const [, version, body] = /^gyre(\d+)\.([\w-]+)$/.exec(text.trim()) ?? []
  if (body === undefined) {
    throw new SimError(
      'USAGE',
      `expected a token as runs and reports print it, got '${text.slice(0, 40)}'`,
    )
  }
  if (Number(version) !== VERSION) {
    const age = Number(version) < VERSION ? 'an older' : 'a newer'
    const sentence = `the token is of ${age} build of gyre, whose runs differ: replay it with that one`
    throw new SimError('USAGE', sentence)
  }
  try {
    return JSON.parse(inflateRawSync(Buffer.from(body, 'base64url')).toString()) as Token
  } catch {
    throw new SimError('USAGE', 'the token is damaged: copy all of it, without spaces')
  }
}
