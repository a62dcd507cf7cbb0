import { hash32String } from '../base/hash.js'
import { jsonLine, printable } from '../base/printable.js'
import {
  type ClusterStatus,
  type MemberStatus,
  type NetworkFault,
  type RingStatus,
  type Trouble,
  askExplanation,
} from '../cluster/index.js'
import {
  type Terminal,
  noPositionals,
  parse,
  parseFlags,
  fitted,
  spanSaid,
  table,
  tableWidth,
  widthOf,
} from '../terminal/index.js'
import type { Explanation, MemberEvent } from '../index.js'
import { MEMBER_FLAGS, OPEN_HELP, askAll, outsideOptions, statusFrom } from './keys.js'
import { AskedMember, PLACE_HELP, placeIn } from './admin/admin-client.js'
import { part } from './admin/admin-commands.js'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage } from '../base/error.js'

export const STATUS_HELP: string = `gyre status — members and rings, as one member sees them

${PLACE_HELP}
  --all                 ask all members that it knows, too, and say where they differ
  --key-file FILE       the cluster's keys, one a line, if it has any
  --cluster NAME        the cluster's name (default gyre)
  --json                one JSON object for each member that was asked (docs/status.schema.json)`

const JSON_FLAGS = { ...MEMBER_FLAGS, json: { type: 'boolean' } } as const
const FLAGS = { ...JSON_FLAGS, all: { type: 'boolean' } } as const

/** The part of a member's answer that is kept. */
interface StatusSummary {
  readonly id: string
  /** A hash of what it sees. */
  readonly seen: number
  readonly troubles: readonly (Trouble & { readonly isFault: boolean })[]
  /** Slots that it owns, by ring. */
  readonly owned: readonly { readonly name: string; readonly slots: number; readonly own: number }[]
}

function summaryOf(told: ClusterStatus): StatusSummary {
  const { id, rings, faults } = told
  const owned = rings.map(({ name, slots, shares }) => {
    return { name, slots, own: shares.find((share) => share.id === id)?.owned ?? 0 }
  })
  const troubles = told.troubles.map((trouble) => {
    return { ...trouble, isFault: faults.some(({ code }) => code === trouble.code) }
  })
  return { id, seen: hash32String(standings(told), 0), troubles, owned }
}

/** `gyre status`. Resolves with the exit code: 1 if something is wrong. */
export async function status(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, FLAGS)
  const ours = outsideOptions(values, terminal)
  const member = new AskedMember({ place: placeIn(values) })
  const { first, all, silent } = await askAll(member, ours, values.all === true, (one) => {
    if (values.json) terminal.out(jsonLine(one))
    return summaryOf(one)
  })
  let doubled = doubledIn(all)
  if (doubled.length > 0) {
    // A slot that has moved between two answers was counted twice.
    await sleep(AGAIN_MS)
    doubled = doubledIn((await askAll(member, ours, true, summaryOf)).all)
  }
  const notes = [...notesOf(all, silent), ...doubled]
  const lines = linesOf(first, [...troubleLines(all), ...notes], { ...terminal, rows: 0 })
  if (!values.json) for (const line of lines) terminal.out(line)
  const isWrong = all.some(({ troubles }) => troubles.some(isFailure))
  return isWrong || notes.length > 0 ? 1 : 0
}

/** Troubles with which all work is done, and none twice. */
const HARMLESS: readonly Trouble['code'][] = ['NO_DATAGRAMS', 'NO_STREAMS', 'SLOW']

function isFailure({ code }: Trouble): boolean {
  return !HARMLESS.includes(code)
}

const AGAIN_MS = 1_000

/** Rings whose members own more slots together than there are. */
function doubledIn(all: readonly StatusSummary[]): string[] {
  const rings = new Map<string, number>()
  for (const { name, slots, own } of all.flatMap(({ owned }) => owned)) {
    rings.set(name, (rings.get(name) ?? -slots) + own)
  }
  const doubled = [...rings].filter(([, more]) => more > 0)
  return doubled.map(([name, more]) => `${more} slots of the ring ${name} have two owners`)
}

const NAMED_MAX = 3

/** Ids as people count, the first of many. */
function namedFew(ids: readonly string[]): string {
  const more = ids.length > NAMED_MAX ? ` and ${ids.length - NAMED_MAX} more` : ''
  return `${ids.toSorted(NAMES.compare).slice(0, NAMED_MAX).join(', ')}${more}`
}

/** Troubles, each with what to do, and with the members that tell it if not all do. */
function troubleLines(all: readonly Pick<StatusSummary, 'id' | 'troubles'>[]): string[] {
  const sayers = new Map<string, string[]>()
  const first = new Map<string, StatusSummary['troubles'][number]>()
  for (const { id, troubles } of all) {
    for (const trouble of troubles) {
      const { code, ring, members, isFault, sentence } = trouble
      // Sentences of faults say who is meant by "this member".
      const key = JSON.stringify([code, ring, members, isFault && sentence])
      sayers.set(key, [...(sayers.get(key) ?? []), id])
      if (!first.has(key)) first.set(key, trouble)
    }
  }
  return [...first].map(([key, { sentence, sinceMs, help, isFault, members }]) => {
    const by = sayers.get(key) as string[]
    const since = sinceMs < 1_000 ? '' : ` (${spanSaid(sinceMs)})`
    const isOfSelf = !isFault && by.length === 1 && members.length === 1 && by[0] === members[0]
    // Those sentences end with what to do.
    const advice = isFault ? '' : `: ${help}`
    return `${by.length < all.length && !isOfSelf ? `${namedFew(by)}: ` : ''}${sentence}${since}${advice}`
  })
}

/** Faults that only the answers of several members show, for people. `silent`: those that gave none. */
export function notesOf(
  all: readonly Pick<StatusSummary, 'id' | 'seen'>[],
  silent: readonly string[],
): string[] {
  const differ = all.filter(({ seen }) => seen !== all[0].seen).map(({ id }) => id)
  return [
    ...(differ.length > 0 ? [`others see something else: ${differ.join(', ')}`] : []),
    ...silent.map((one) => `no answer from ${one}`),
  ]
}

/** A member's view, as text: equal texts are equal views. */
function standings({ members }: ClusterStatus): string {
  // Who came later never knew those that are gone.
  const present = members.filter(({ state }) => state !== 'left' && state !== 'faulty')
  return JSON.stringify(present.map(({ id, state }) => [id, state]).toSorted())
}

/** Where lines are shown; 0: without a bound. */
interface Screen extends Pick<Terminal, 'columns' | 'hasColours'> {
  readonly rows: number
  /** Members that are above the window. */
  readonly above?: number
}

const COLOURS = {
  bold: (text: string) => `\u001b[1m${text}\u001b[22m`,
  dim: (text: string) => `\u001b[2m${text}\u001b[22m`,
  red: (text: string) => `\u001b[31m${text}\u001b[39m`,
  yellow: (text: string) => `\u001b[33m${text}\u001b[39m`,
  green: (text: string) => `\u001b[32m${text}\u001b[39m`,
} as const
type Colour = keyof typeof COLOURS

/** Says why live members have no work. */
const IDLE =
  "no work, since the weight is 0: drained ('gyre weight 1' there ends that), or its service is unwell"

/**
 * Lines for people: what is wrong, rings, and members with their slots. In a window that is too low for all,
 * some members are shown, those first that need a look.
 */
export function linesOf(
  { id, cluster, phase, alone, members, rings, open }: ClusterStatus,
  notes: readonly string[] = [],
  { columns, rows, hasColours = false, above = 0 }: Screen = { columns: 0, rows: 0 },
): string[] {
  const paint = (colour: Colour | undefined, line: string): string => {
    const shown = fitted(line, columns || Infinity)
    return hasColours && colour !== undefined ? COLOURS[colour](shown) : shown
  }
  const live = members.filter(({ state }) => state === 'alive')
  const idle = live.filter(({ weight }) => weight === 0).map((one) => one.id)
  const told: readonly (readonly [Colour | undefined, string])[] = [
    ['bold', `${cluster}, as ${id} sees it (${alone ? 'alone' : phase})`],
    ...notes.map((note) => ['red', note] as const),
    ...(notes.length === 0 ? [['green', `${live.length} live, all well`] as const] : []),
    ...(idle.length > 0 ? [['yellow', `${namedFew(idle)}: ${IDLE}`] as const] : []),
    ...(open ? [['yellow', `open to the network: ${OPEN_HELP}`] as const] : []),
    ...ringLines(rings, rows).map((line) => [undefined, line] as const),
  ]
  const head = told.flatMap(([colour, text]) => {
    return wrapped(printable(text), columns).map((line) => paint(colour, line))
  })
  const sorted = members.toSorted(byUrgency)
  const [names, ...all] = memberTable(sorted, rings, columns)
  const lines = all.map((line, place) => paint(colourOf(sorted[place]), line))
  const room = rows === 0 ? Infinity : Math.max(2, rows - head.length - 2)
  if (lines.length <= room) return [...head, paint('bold', names), ...lines]
  const begin = Math.min(above, lines.length - room + 1)
  const shown = lines.slice(begin, begin + room - 1)
  const place = `  ${begin + 1}…${begin + shown.length} of ${lines.length} members`
  return [...head, paint('bold', names), ...shown, paint('dim', place)]
}

/** Breaks a line between words, where it is wider than the terminal. */
function wrapped(text: string, columns: number): string[] {
  const lines = ['']
  for (const word of text.split(' ')) {
    const line = lines.at(-1) as string
    const longer = line === '' ? word : `${line} ${word}`
    if (columns === 0 || line.trim() === '' || widthOf(longer) <= columns)
      lines.splice(-1, 1, longer)
    else lines.push(`  ${word}`)
  }
  return lines
}

/** Time for which a member counts as new. */
const NEW_MS = 300_000
const NAMES = new Intl.Collator('en', { numeric: true })

/** Puts those first that are ill, then drained, then new ones. Who has left comes last. */
function byUrgency(one: MemberStatus, other: MemberStatus): number {
  return urgencyOf(other) - urgencyOf(one) || NAMES.compare(one.id, other.id)
}

function urgencyOf({ state, degraded, weight, sinceMs }: MemberStatus): number {
  if (state === 'left') return 0
  if (state !== 'alive') return state === 'faulty' ? 6 : 5
  if (degraded) return 4
  if (weight === 0) return 3
  return sinceMs < NEW_MS ? 2 : 1
}

function colourOf(member: MemberStatus): Colour | undefined {
  return (['dim', undefined, undefined, 'yellow', 'yellow', 'yellow', 'red'] as const)[
    urgencyOf(member)
  ]
}

function standingOf({ state, degraded, weight, accusers }: MemberStatus): string {
  const why = accusers.length > 0 ? ` by ${accusers.join(', ')}` : ''
  const isDrained = state === 'alive' && weight === 0
  return `${state}${why}${degraded ? ', slow' : ''}${isDrained ? ', drained' : ''}`
}

/** The last round trip; of one that is gone it would say nothing. */
function tripOf({ state, rttMs }: MemberStatus): string {
  return rttMs === undefined || state === 'faulty' || state === 'left' ? '' : `${rttMs} ms`
}

/** Column of the members' table. */
interface Column {
  readonly head: string
  cell(member: MemberStatus): string
}

/** More rings than this have no column: `gyre ring NAME` shows each. */
const RING_COLUMNS = 6

/** Slots of a ring that each member owns and, if others are due to it: `12→16`. */
function ringColumn({ name, shares }: RingStatus): Column {
  const byId = new Map(shares.map((share) => [share.id, share]))
  return {
    head: name,
    cell({ id }) {
      const { owned = 0, due = 0 } = byId.get(id) ?? {}
      if (owned === due) return byId.has(id) ? `${owned}` : ''
      return `${owned}→${due}`
    },
  }
}

/** The members as a table, with as many columns as the terminal has room for. */
function memberTable(
  members: readonly MemberStatus[],
  rings: readonly RingStatus[],
  width: number,
): string[] {
  const needed: Column[] = [
    { head: 'member', cell: ({ id }) => id },
    { head: 'state', cell: standingOf },
    { head: 'since', cell: ({ sinceMs }) => spanSaid(sinceMs) },
  ]
  // The first ones matter most.
  const further: Column[] = [
    ...rings.slice(0, RING_COLUMNS).map(ringColumn),
    { head: 'weight', cell: ({ weight }) => `${weight}` },
    { head: 'address', cell: ({ endpoint }) => endpoint },
    { head: 'round trip', cell: tripOf },
  ]
  const rowsOf = (count: number): string[][] => {
    const columns = [...needed, ...further.slice(0, count)]
    const cells = members.map((member) => columns.map(({ cell }) => printable(cell(member))))
    return [columns.map(({ head }) => printable(head)), ...cells]
  }
  const fits = (count: number): boolean => tableWidth(rowsOf(count), NAME_WIDTH) <= width
  let count = further.length
  if (width > 0) while (count > 0 && !fits(count)) count--
  return table(rowsOf(count), width)
}

/** Names are cut to this width before a column is left out. */
const NAME_WIDTH = 24
/** Lines for rings in a window; those that are settled are counted. */
const RING_LINES = 3

function ringLines(rings: readonly RingStatus[], rows: number): string[] {
  const all = rings.toSorted((one, other) => Number(one.settled) - Number(other.settled))
  const shown = rows === 0 || rings.length <= RING_LINES ? rings : all.slice(0, RING_LINES - 1)
  const lines = shown.map(({ name, mode, slots, settled, unowned }) => {
    const standing = settled ? 'settled' : `slots are moving, ${unowned} without an owner`
    return `ring ${name}: ${mode}, ${slots} slots, ${standing}`
  })
  const more = rings.length - shown.length
  return more > 0 ? [...lines, `${more} more rings`] : lines
}

export const TOP_HELP: string = `gyre top — members and rings, live

${PLACE_HELP}
  --key-file FILE       the cluster's keys, one a line, if it has any
  --cluster NAME        the cluster's name (default gyre)

  q, Ctrl-C             end
  j, k, arrows          the next members, those before; a page: space, b
  ?                     these keys`

const EVERY_MS = 1_000
/** Time-out for the answer of a member. */
const SILENT_MS = 3_000

/** Members by which a key moves the window; a page: as many as are shown. */
const STEPS: Readonly<Record<string, number>> = {
  j: 1,
  '\u001b[B': 1,
  k: -1,
  '\u001b[A': -1,
  ' ': 10,
  '\u001b[6~': 10,
  b: -10,
  '\u001b[5~': -10,
  g: -Infinity,
  '\u001b[H': -Infinity,
}

/** `gyre top`. Resolves with the exit code. */
export async function top(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, MEMBER_FLAGS)
  const member = new AskedMember({ place: placeIn(values), answerMs: SILENT_MS })
  const ours = outsideOptions(values, terminal)
  const over = new AbortController()
  const signal = AbortSignal.any([terminal.interrupted, over.signal])
  let last: { readonly told: ClusterStatus; readonly at: number } | undefined
  let fault: string | undefined
  let [above, isHelp] = [0, false]
  const look = async (): Promise<void> => {
    try {
      last = { told: await statusFrom(member, ours), at: performance.now() }
      fault = undefined
    } catch (error) {
      fault = errorMessage(error)
    }
  }
  const lines = (): string[] => {
    const { columns, rows = 0, hasColours } = terminal
    const silentMs = performance.now() - (last?.at ?? 0)
    const isSilent = fault !== undefined || silentMs > SILENT_MS
    if (isHelp) return TOP_HELP.split('\n')
    if (last === undefined) return wrapped(printable(fault ?? 'asking the member …'), columns)
    const { told } = last
    const notes = isSilent ? [silence(told, silentMs)] : troubleLines([summaryOf(told)])
    return linesOf(told, notes, { columns, rows, hasColours, above })
  }
  const draw = (): void => {
    if (terminal.columns > 0) terminal.redraw(lines())
    else for (const line of lines()) terminal.out(line)
  }
  const release = terminal.keys?.((key) => {
    // Ctrl-C is a key here.
    if (key === 'q' || key === '\u0003') return over.abort()
    isHelp = key === '?' && !isHelp
    above = Math.max(0, Math.min((last?.told.members.length ?? 1) - 1, above + (STEPS[key] ?? 0)))
    draw()
  })
  const pause = (): Promise<void> => sleep(EVERY_MS, undefined, { signal }).catch(() => {})
  let asking: Promise<void> | undefined
  while (!signal.aborted) {
    asking ??= look().finally(() => (asking = undefined))
    await Promise.race([asking, pause()])
    draw()
    await pause()
  }
  release?.()
  return 0
}

/** Says that the member which was asked gives no answer, and whom to ask instead. */
export function silence({ id, members }: ClusterStatus, silentMs: number): string {
  const other = members.find((one) => one.state === 'alive' && one.id !== id)
  const advice = other && `; ask ${other.id}: gyre top --member ${other.endpoint}`
  return `no answer from ${id} for ${spanSaid(silentMs)}, below is what it saw${advice ?? ''}`
}

export const LINKS_HELP: string = `gyre links — which members reach each other, and how

${PLACE_HELP}
  --key-file FILE       the cluster's keys, one a line, if it has any
  --cluster NAME        the cluster's name (default gyre)
  --json                one JSON object for each member that was asked

  ok                    directly, over UDP and TCP
  TCP only, detour      it works; the lines below the table say which port or link to mend
  if it calls           no other member can connect to it: it keeps streams open to them

Of more than 16 members only those are shown that are not reached by all.`

/** How a member reaches others for which it tells a fault. */
const WAYS: Readonly<Partial<Record<NetworkFault['code'], string>>> = {
  NO_DATAGRAMS: 'TCP only',
  NO_STREAMS: 'detour',
  NOT_REACHED: 'if it calls',
}
const COLUMNS_MAX = 16

/** `gyre links`. Resolves with the exit code: 1 if two members do not reach each other. */
export async function links(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, JSON_FLAGS)
  const ours = outsideOptions(values, terminal)
  const member = new AskedMember({ place: placeIn(values) })
  const { all: asked, silent } = await askAll(member, ours, true, (one) => {
    const { id, troubles } = summaryOf(one)
    return { id, troubles: troubles.filter(({ isFault }) => isFault), ways: waysOf(one) }
  })
  const all = asked.toSorted((one, other) => (one.id < other.id ? -1 : 1))
  // What a member says of itself holds for all who reach it.
  for (const { id, ways } of all) {
    for (const other of all) if (other.ways[id] === 'ok') other.ways[id] = ways[id]
  }
  if (values.json) for (const { id, ways } of all) terminal.out(jsonLine({ id, ways }))
  else {
    const ids = [...new Set(all.flatMap(({ ways }) => Object.keys(ways)))].toSorted()
    const isOdd = (id: string): boolean => all.some(({ ways }) => ways[id] !== 'ok')
    const columns = ids.length > COLUMNS_MAX ? ids.filter(isOdd) : ids
    const rows = all.map(({ id, ways }) => {
      return [id, ...columns.map((to) => (to === id ? '' : (ways[to] ?? 'unknown')))]
    })
    const lines = [...table([['from', ...columns], ...rows]), ...troubleLines(all)]
    for (const line of lines) terminal.out(printable(line))
  }
  for (const one of silent) terminal.err(printable(`no answer from ${one}`))
  const known = ['ok', WAYS.NO_DATAGRAMS, WAYS.NO_STREAMS]
  const areWell = all.every(({ ways }) => Object.values(ways).every((way) => known.includes(way)))
  return areWell && silent.length === 0 ? 0 : 1
}

/** How a member reaches each one that has not left; for itself: how others reach it. */
function waysOf({ members, faults }: ClusterStatus): Record<string, string> {
  const present = members.filter(({ state }) => state !== 'left')
  const ways = present.map((one) => {
    const fault = faults.find(({ code, member }) => member === one.id && code in WAYS)
    const way = fault === undefined ? 'ok' : WAYS[fault.code]
    return [one.id, one.state === 'alive' ? way : one.state]
  })
  return Object.fromEntries(ways) as Record<string, string>
}

export const EXPLAIN_HELP: string = `gyre explain [ID] — why a member has its state, as another one sees it

  ID                    the member to explain (default the one that is asked)
${PLACE_HELP}
  --key-file FILE       the cluster's keys, one a line, if it has any
  --cluster NAME        the cluster's name (default gyre)
  --json                one JSON object`

/** `gyre explain`. Resolves with the exit code: 1 if the asked member does not know the other one. */
export async function explain(args: readonly string[], terminal: Terminal): Promise<number> {
  const { values, positionals } = parse(args, JSON_FLAGS)
  const [about = '', ...others] = positionals
  noPositionals(others)
  const ours = outsideOptions(values, terminal)
  const member = new AskedMember({ place: placeIn(values) })
  const explanation = await member.ask(
    (endpoint) => askExplanation(endpoint, ours, about),
    `explain/${part(about)}`,
    'events',
  )
  if (values.json) terminal.out(jsonLine(explanation))
  else for (const line of explanationLines(explanation)) terminal.out(printable(line))
  return explanation.state === 'absent' ? 1 : 0
}

/** An explanation as lines for people: docs/operations/troubleshooting.md shows some. */
export function explanationLines(explanation: Explanation): string[] {
  const { id, state, suspicion, events } = explanation
  if (state === 'absent')
    return [`${id} is not known here: 'gyre status' lists the members that are`]
  const lines = [reasonOf(explanation)]
  if (suspicion !== undefined) {
    const { agoMs, leftMs, accusers } = suspicion
    const rest = `faulty in ${Math.max(0, leftMs)} ms unless it refutes`
    lines.push(`suspected ${agoMs} ms ago by ${accusers.join(', ')}; ${rest}`)
  }
  const earlier = events.length - EVENTS_SHOWN
  if (earlier > 0) lines.push(`  ${earlier} earlier events: --json has them`)
  const last = events.slice(-EVENTS_SHOWN)
  const width = Math.max(...last.map(({ agoMs }) => agoSaid(agoMs).length))
  return [...lines, ...last.map((event) => eventLine(event, width))]
}

const EVENTS_SHOWN = 12

/** Signs of a fault, the surest first, and what they mean. */
const SIGNS: readonly (readonly [MemberEvent['what'], string])[] = [
  ['streams refused', 'its process has ended, its host lives'],
  ['stream unanswered', 'its machine or the network is down'],
  ['gave no answer', 'it gave no answer'],
]

/** Says in a sentence what a member is, and why. */
function reasonOf({ id, state, degraded, events }: Explanation): string {
  const began = events.findLast(({ what }) => what === 'declared faulty')
  const isSince = state === 'faulty' && began !== undefined
  const standing = isSince ? `has been faulty for ${spanSaid(began.agoMs)}` : `is ${state}`
  const recent = events.slice(events.findLastIndex(({ what }) => what === 'answered') + 1)
  const sign = SIGNS.find(([sought]) => recent.some(({ what }) => what === sought))
  const isIll = state === 'faulty' || state === 'suspect'
  const why = isIll && sign !== undefined ? `: ${sign[1]}` : ''
  return `${id} ${standing}${degraded ? ', and says that it is slow' : ''}${why}`
}

/** A time in the past. What follows one after the other needs its milliseconds. */
function agoSaid(ms: number): string {
  return ms < 10_000 ? `${ms} ms` : spanSaid(ms)
}

/** Stands for a member that the asked one does not know. */
const UNKNOWN = '?'

function eventLine({ agoMs, what, by, rttMs }: MemberEvent, width: number): string {
  const isNamed = by !== undefined && by !== UNKNOWN
  const detail = isNamed ? `: ${by}` : rttMs !== undefined ? ` in ${rttMs} ms` : ''
  return `  ${agoSaid(agoMs).padStart(width)} ago  ${what}${detail}`
}
