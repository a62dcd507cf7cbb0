import { gyre } from '#proto/gyre'
import type { Mode } from '../../rings/ownership/index.js'

// Encodes and decodes the options that all members of a ring must agree on. They are sent both as
// protobuf data and as text.

/**
 * The options that all members of a ring must agree on. The voters are not included, because they
 * can be changed.
 */
export interface RingRules {
  readonly generation: number
  readonly slots: number
  readonly replicas: number
  readonly loadBound: number
  /** The number of virtual nodes for a member of weight 1, or 0 to use rendezvous hashing. */
  readonly vnodes: number
  readonly mode: Mode
  readonly stopAfterMs: number
  /**
   * How long after an owner's last lease renewal other members may take over its slots, in
   * `majority` and `lease` mode. It is 0 in `available` mode.
   */
  readonly takeAfterMs: number
  readonly suspectOwns: boolean
  /**
   * The role that a member needs in order to own slots, or an empty string if no role is required.
   */
  readonly role: string
}

/** The ring rules that a member has announced. */
export interface SentRules {
  /** A canonical string that is equal for two members if their rules are equal. */
  readonly key: string
  readonly generation: number
  /** The ring's mode, or undefined if the member uses a mode that this release does not know. */
  readonly mode: Mode | undefined
  /**
   * The decoded rules, or undefined if they are unreadable or include a rule that this release does
   * not know.
   */
  readonly rules: RingRules | undefined
}

/**
 * The default values of rules that are omitted from the encoding. These values are part of the wire
 * format and must never change, even if the user-facing defaults do. Otherwise, two releases would
 * decode the same bytes differently. See RingRules in proto/gyre.proto.
 */
const WIRE_DEFAULTS = {
  generation: 0,
  slots: 1_024,
  replicas: 1,
  loadBound: 1.25,
  vnodes: 0,
  mode: 'available',
  stopAfterMs: 2_000,
  suspectOwns: true,
  role: '',
} as const satisfies Partial<RingRules>
/**
 * `takeAfterMs` is omitted from the encoding if it equals `stopAfterMs` multiplied by this factor.
 */
const TAKE_AFTER_STOP = 1.5

/** The ring modes, indexed by their number on the wire. */
const MODES: readonly Mode[] = ['available', 'majority', 'lease']

/** Encodes rules as protobuf data in hexadecimal, so that equal rules produce equal strings. */
export function rulesAsData(rules: RingRules): string {
  const { mode, suspectOwns, stopAfterMs, takeAfterMs } = rules
  const unlessDefault = <
    K extends 'generation' | 'slots' | 'replicas' | 'loadBound' | 'vnodes' | 'role',
  >(
    name: K,
  ): RingRules[K] | undefined => (rules[name] === WIRE_DEFAULTS[name] ? undefined : rules[name])
  const usualMs = mode === 'available' ? 0 : TAKE_AFTER_STOP * stopAfterMs
  const bytes = gyre.RingRules.encode({
    generation: unlessDefault('generation'),
    slots: unlessDefault('slots'),
    replicas: unlessDefault('replicas'),
    loadBound: unlessDefault('loadBound'),
    vnodes: unlessDefault('vnodes'),
    mode: MODES.indexOf(mode) || undefined,
    stopAfterMs: stopAfterMs === WIRE_DEFAULTS.stopAfterMs ? undefined : stopAfterMs,
    takeAfterMs: takeAfterMs === usualMs ? undefined : takeAfterMs,
    suspectsLose: suspectOwns ? undefined : true,
    role: unlessDefault('role'),
  }).finish()
  return Buffer.from(bytes).toString('hex')
}

/** Decodes the rules that a member has announced. */
export function readRules(data: string | undefined): SentRules {
  if (data === undefined) return { ...UNREADABLE, key: 'none' }
  if (lastDecoded?.key !== data) lastDecoded = decodeRulesData(data)
  return lastDecoded
}

/** A member with many rings usually opens them with the same rules, which are decoded only once. */
let lastDecoded: SentRules | undefined

const UNREADABLE = { generation: 0, mode: undefined, rules: undefined } as const

function decodeRulesData(data: string): SentRules {
  let sent: gyre.RingRules
  try {
    sent = gyre.RingRules.decode(Buffer.from(data, 'hex'))
  } catch {
    return { ...UNREADABLE, key: data }
  }
  const mode = MODES.at(sent.mode)
  const stopAfterMs = sent.stopAfterMs || WIRE_DEFAULTS.stopAfterMs
  const usualMs = mode === 'available' ? 0 : TAKE_AFTER_STOP * stopAfterMs
  const { generation, vnodes, role } = sent
  const rules = {
    generation,
    slots: sent.slots || WIRE_DEFAULTS.slots,
    replicas: sent.replicas || WIRE_DEFAULTS.replicas,
    loadBound: sent.loadBound || WIRE_DEFAULTS.loadBound,
    vnodes,
    mode: mode ?? WIRE_DEFAULTS.mode,
    stopAfterMs,
    takeAfterMs: sent.takeAfterMs || usualMs,
    suspectOwns: !sent.suspectsLose,
    role,
  }
  // Re-encoding drops any field that a later release has added, so a difference reveals unknown
  // rules.
  return { key: data, generation, mode, rules: rulesAsData(rules) === data ? rules : undefined }
}

/** Formats rules as text. Its hash is part of the ring's name in datagrams, so it must not change. */
export function rulesAsText(rules: RingRules): string {
  const { generation, slots, replicas, loadBound, vnodes, mode } = rules
  const { stopAfterMs, takeAfterMs, suspectOwns, role } = rules
  const hasLeases = mode !== 'available'
  const words = [
    generation !== WIRE_DEFAULTS.generation && `generation ${generation}`,
    `slots ${slots}`,
    replicas !== WIRE_DEFAULTS.replicas && `replicas ${replicas}`,
    loadBound !== WIRE_DEFAULTS.loadBound && `loadBound ${loadBound}`,
    vnodes !== WIRE_DEFAULTS.vnodes && `vnodes ${vnodes}`,
    hasLeases && `${mode} ${stopAfterMs} ${takeAfterMs}`,
    !hasLeases && stopAfterMs !== WIRE_DEFAULTS.stopAfterMs && `stopAfterMs ${stopAfterMs}`,
    !suspectOwns && 'not suspects',
    role !== WIRE_DEFAULTS.role && `role ${role}`,
  ]
  return words.filter((word) => word !== false).join(', ')
}
