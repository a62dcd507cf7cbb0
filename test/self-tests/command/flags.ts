import type { SimFlags } from '../../../sim/command/flags.js'

/** The parsed command-line flags of `npm run sim`. */
export interface SelfTestFlags extends SimFlags {
  readonly depth?: string
  readonly states?: string
  readonly only?: string
}
