import { gyre } from '#proto/gyre'
import type { Mode } from '../../ownership/index.js'

// The options that all members of a ring must agree on: as a record, as data on the wire, and as the text
// that members of the first release send and read.

/** Options that all members of a ring must agree on; but for the voters, which can be changed. */
export interface RingRules {
  readonly generation: number
  readonly slots: number
  readonly replicas: number
  readonly loadBound: number
  /** Points of a member of weight 1 in placement by virtual nodes; 0: placement by rendezvous hashing. */
  readonly vnodes: number
  readonly mode: Mode
  readonly stopAfterMs: number
  /** In modes `majority` and `lease`; else 0. */
  readonly takeAfterMs: number
  readonly suspectOwns: boolean
  /** Empty: all members take part. */
  readonly role: string
}

/** Rules as a member has sent them. */
export interface SentRules {
  /** Equal for two members if their rules are. */
  readonly key: string
  readonly generation: number
  /** Undefined: a mode of a later release. */
  readonly mode: Mode | undefined
  /** Undefined: they have a rule that this release does not know, or cannot be read. */
  readonly rules: RingRules | undefined
}

/**
 * Values of the rules that data and text leave out. They belong to the wire and never change: a release with
 * other defaults for its users would otherwise read another ring out of the same bytes. See RingRules in
 * proto/gyre.proto.
 */
const LEFT_OUT = {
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
/** `takeAfterMs` is left out if it is this many times `stopAfterMs`. */
const TAKE_AFTER_STOP = 1.5

/** Modes by their number on the wire. */
const MODES: readonly Mode[] = ['available', 'majority', 'lease']

/** Encodes rules; in hexadecimal, so that equal rules are equal texts. */
export function rulesAsData(rules: RingRules): string {
  const { mode, suspectOwns, stopAfterMs, takeAfterMs } = rules
  const said = <K extends 'generation' | 'slots' | 'replicas' | 'loadBound' | 'vnodes' | 'role'>(
    name: K,
  ): RingRules[K] | undefined => (rules[name] === LEFT_OUT[name] ? undefined : rules[name])
  const usualMs = mode === 'available' ? 0 : TAKE_AFTER_STOP * stopAfterMs
  const bytes = gyre.RingRules.encode({
    generation: said('generation'),
    slots: said('slots'),
    replicas: said('replicas'),
    loadBound: said('loadBound'),
    vnodes: said('vnodes'),
    mode: MODES.indexOf(mode) || undefined,
    stopAfterMs: stopAfterMs === LEFT_OUT.stopAfterMs ? undefined : stopAfterMs,
    takeAfterMs: takeAfterMs === usualMs ? undefined : takeAfterMs,
    suspectsLose: suspectOwns ? undefined : true,
    role: said('role'),
  }).finish()
  return Buffer.from(bytes).toString('hex')
}

/** Reads the rules that a member has sent: the data, or the text of a member that sends no data. */
export function readRules(text: string, data: string | undefined): SentRules {
  if (data !== undefined) return rulesInData(data)
  const rules = rulesInText(text)
  // No data begins like this.
  if (rules === undefined) return { ...UNREADABLE, key: `text ${text}` }
  return { key: rulesAsData(rules), generation: rules.generation, mode: rules.mode, rules }
}

const UNREADABLE = { generation: 0, mode: undefined, rules: undefined } as const

function rulesInData(data: string): SentRules {
  let sent: gyre.RingRules
  try {
    sent = gyre.RingRules.decode(Buffer.from(data, 'hex'))
  } catch {
    return { ...UNREADABLE, key: data }
  }
  const mode = MODES.at(sent.mode)
  const stopAfterMs = sent.stopAfterMs || LEFT_OUT.stopAfterMs
  const usualMs = mode === 'available' ? 0 : TAKE_AFTER_STOP * stopAfterMs
  const { generation, vnodes, role } = sent
  const rules = {
    generation,
    slots: sent.slots || LEFT_OUT.slots,
    replicas: sent.replicas || LEFT_OUT.replicas,
    loadBound: sent.loadBound || LEFT_OUT.loadBound,
    vnodes,
    mode: mode ?? LEFT_OUT.mode,
    stopAfterMs,
    takeAfterMs: sent.takeAfterMs || usualMs,
    suspectOwns: !sent.suspectsLose,
    role,
  }
  // What a later release adds is lost when we encode them again.
  return { key: data, generation, mode, rules: rulesAsData(rules) === data ? rules : undefined }
}

/**
 * Writes rules as the first release does, byte for byte: its members compare the text, and a hash over it is
 * part of the ring's name in datagrams. A rule that a later release adds belongs here as well, or members of
 * the first release would take part under other rules.
 */
export function rulesAsText(rules: RingRules): string {
  const { generation, slots, replicas, loadBound, vnodes, mode } = rules
  const { stopAfterMs, takeAfterMs, suspectOwns, role } = rules
  const hasLeases = mode !== 'available'
  const words = [
    generation !== LEFT_OUT.generation && `generation ${generation}`,
    `slots ${slots}`,
    replicas !== LEFT_OUT.replicas && `replicas ${replicas}`,
    loadBound !== LEFT_OUT.loadBound && `loadBound ${loadBound}`,
    vnodes !== LEFT_OUT.vnodes && `vnodes ${vnodes}`,
    hasLeases && `${mode} ${stopAfterMs} ${takeAfterMs}`,
    !hasLeases && stopAfterMs !== LEFT_OUT.stopAfterMs && `stopAfterMs ${stopAfterMs}`,
    !suspectOwns && 'not suspects',
    role !== LEFT_OUT.role && `role ${role}`,
  ]
  return words.filter((word) => word !== false).join(', ')
}

/** Reads what `rulesAsText` writes; undefined: it is something else. */
function rulesInText(text: string): RingRules | undefined {
  // A role can have any characters, and comes last.
  const [, words, role = ''] = /^(.*?)(?:, role (.*))?$/s.exec(text) as unknown as string[]
  const numbers = new Map(
    words.split(', ').map((word) => {
      const [name, ...values] = word.split(' ')
      return [name, values.map(Number)] as const
    }),
  )
  const one = (name: string): number | undefined => numbers.get(name)?.[0]
  const mode = MODES.find((name) => numbers.has(name)) ?? LEFT_OUT.mode
  const [stopAfterMs = one('stopAfterMs') ?? LEFT_OUT.stopAfterMs, takeAfterMs = 0] =
    numbers.get(mode) ?? []
  const rules = {
    generation: one('generation') ?? LEFT_OUT.generation,
    slots: one('slots') ?? LEFT_OUT.slots,
    replicas: one('replicas') ?? LEFT_OUT.replicas,
    loadBound: one('loadBound') ?? LEFT_OUT.loadBound,
    vnodes: one('vnodes') ?? LEFT_OUT.vnodes,
    mode,
    stopAfterMs,
    takeAfterMs,
    suspectOwns: !numbers.has('not'),
    role,
  }
  return rulesAsText(rules) === text ? rules : undefined
}
