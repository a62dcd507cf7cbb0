import type { OutputFiles } from '../report/outputs.js'

export const MAX_SEED: number = 2 ** 31 - 1

/** The parsed command-line flags of `gyre sim`. */
export interface SimFlags extends OutputFiles {
  readonly seed: string
  readonly seeds?: string
  readonly jobs?: string
  readonly shard?: string
  readonly wall?: string
  readonly set: readonly string[]
  readonly profile?: string
  readonly prelude?: string
  /** Only `npm run sim` accepts `--plant`. */
  readonly plant?: string
  readonly twins: boolean
  readonly json: boolean
  readonly quiet: boolean
}
