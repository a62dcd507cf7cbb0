/** The message of every error that the check injects. */
export const INJECTED = 'the injected failure'
export const SLOW_MS = 20_000
export const FLOOD_MESSAGES = 1_000
export const MESSAGE_BYTES = 500

export type Kind =
  | 'is slow'
  | 'hangs'
  | 'throws'
  | 'forgets an await'
  | 'throws in a timer'
  | 'broadcasts late'
  | 'is rejected by the store'
  | 'cannot commit'
  | 'gets no response from the store'
  | 'has a damaged record'
  | 'has a newer format'
  | 'has a newer version'
  | 'floods a receiver'
  | 'fills its outbox'
  | 'grows to the limit'
  | 'exits'
  | 'blocks its process'

/** One way in which an entity misbehaves, and what gyre must make of it. */
export interface Misbehaviour {
  /** How many entities misbehave at the same time. */
  readonly count: number
  /** The pattern that the error of a direct call must match. Without it, the call must succeed. */
  readonly cause?: RegExp
  /** Whether a call must fail long before its deadline. */
  readonly failsPromptly?: boolean
  /** Whether nothing is wrong enough for a fault. */
  readonly isSilent?: boolean
  /** Whether the method itself rejects a message, which is then dropped. */
  readonly dropsMessages?: boolean
  /** Whether the method ends or blocks its process. */
  readonly isFatal?: boolean
  /** The size of the data that the entity has reason to write. */
  readonly payloadBytes?: number
  /** The start of the record that the entity finds in the store. */
  readonly header?: string
}

const CROWD = 10_000
const FEW = 10
const FLOOD_BYTES = FLOOD_MESSAGES * MESSAGE_BYTES
const THROWS = { count: CROWD, cause: new RegExp(INJECTED), failsPromptly: true }
const CRASHES = { count: 1, cause: /two owners|timed out/, isFatal: true, isSilent: true }

export const MISBEHAVIOURS: Readonly<Record<Kind, Misbehaviour>> = {
  'is slow': { count: CROWD, isSilent: true },
  hangs: { count: CROWD, cause: /timed out/ },
  throws: { ...THROWS, dropsMessages: true },
  'forgets an await': { count: CROWD },
  'throws in a timer': { ...THROWS, dropsMessages: true },
  'broadcasts late': { count: CROWD },
  'is rejected by the store': THROWS,
  'cannot commit': { ...THROWS, failsPromptly: false },
  'gets no response from the store': { count: CROWD, cause: /the store/ },
  'has a damaged record': { count: CROWD, cause: /damaged/, header: '"format":1,"version":-1' },
  'has a newer format': { count: CROWD, cause: /format 3/, header: '"format":3,"version":1' },
  'has a newer version': { count: CROWD, cause: /version 2/, header: '"format":1,"version":2' },
  'floods a receiver': { count: FEW, isSilent: true, payloadBytes: FLOOD_BYTES },
  'fills its outbox': { count: FEW, cause: /outbox/, payloadBytes: 2 * FLOOD_BYTES },
  'grows to the limit': { count: FEW, cause: /bytes/, failsPromptly: true, payloadBytes: 2 ** 20 },
  exits: { ...CRASHES, cause: /two owners/ },
  'blocks its process': CRASHES,
}
