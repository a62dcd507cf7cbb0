import { type MemoryAccount, type Reclaimable, textBytes } from '../../base/load/memory-account.js'
import { StateShape } from './state-shape.js'
import { CODEC_MARK } from './value-codec.js'

/** A shorter state is parsed faster than it is looked up and copied. */
const MIN_LENGTH = 4_096
/** The limits for one type. A state that does not fit displaces none, so that a scan evicts nothing. */
const [MAX_ENTITIES, MAX_BYTES] = [1_024, 64 * 2 ** 20]
/** The range of the number of consecutive turns that must leave a state unchanged before it is kept. */
const [MIN_READS, MAX_READS] = [3, 256]
/** A state must be used this often to repay the cost of keeping it. */
const MIN_USES = 4
/** An entry that has not been used for this long expires within twice the time. */
const IDLE_MS = 10_000

/** A state's text and its value, which no method ever sees. */
export interface ParsedState {
  readonly text: string
  readonly value: unknown
  readonly bytes: number
}

interface Entry {
  parsed: ParsedState | undefined
  /** The number of consecutive turns that have left the state unchanged. */
  reads: number
  neededReads: number
  isIdle: boolean
}

/**
 * Keeps the parsed values of the large states that turns read without changing them. Such a turn gets
 * a copy, which is faster than parsing the text, and the copy is then compared with the value, which is
 * faster than validating and encoding the copy. A value is used only while the record has its text.
 */
export class ParsedStates implements Reclaimable {
  bytes = 0
  private readonly memory: MemoryAccount
  private readonly entries = new Map<string, Entry>()
  private expireAt = 0
  private isClosed = false

  constructor(memory: MemoryAccount) {
    this.memory = memory
  }

  get(key: string): ParsedState | undefined {
    return this.bytes === 0 ? undefined : this.entries.get(key)?.parsed
  }

  /** Records that a turn has ended with the state `text`, which it has validated. */
  turnEnded(key: string, text: string, isChanged: boolean): void {
    const { entries } = this
    if (text.length < MIN_LENGTH && entries.size === 0) return
    let entry = entries.get(key)
    if (entry?.parsed !== undefined && (isChanged || entry.parsed.text !== text)) {
      if (entry.reads < entry.neededReads + MIN_USES) postpone(entry)
      this.drop(entry)
    }
    if (entry !== undefined && isChanged) entry.reads = 0
    if (isChanged || text.length < MIN_LENGTH || text[0] === CODEC_MARK) return
    if (entry === undefined) {
      if (entries.size >= MAX_ENTITIES) return
      entry = { parsed: undefined, reads: 0, neededReads: MIN_READS, isIdle: false }
      entries.set(key, entry)
    }
    entry.isIdle = false
    if (++entry.reads === entry.neededReads && !this.keep(entry, text)) postpone(entry)
  }

  /** Must be called about once per second. */
  tick(now: number): void {
    if (this.memory.isShort) this.shrink()
    if (now < this.expireAt) return
    this.expireAt = now + IDLE_MS
    for (const [key, entry] of this.entries) {
      if (entry.isIdle) {
        this.drop(entry)
        this.entries.delete(key)
      }
      entry.isIdle = true
    }
  }

  /** Drops all values. */
  shrink(): void {
    for (const entry of this.entries.values()) if (entry.parsed !== undefined) this.drop(entry)
  }

  close(): void {
    this.isClosed = true
    this.shrink()
  }

  /** Returns false if there is no room, or if a copy of the value would cost more than parsing. */
  private keep(entry: Entry, text: string): boolean {
    const { memory } = this
    if (this.isClosed) return false
    // A typical value takes three times the bytes of its text, and its measurement needs a parse.
    if (this.bytes + 4 * text.length > MAX_BYTES || !memory.hasRoomForDerived(4 * text.length))
      return false
    const value: unknown = JSON.parse(text)
    const shape = new StateShape(value)
    if (!shape.isCheapToCopy) {
      // A state rarely changes its shape, and each measurement costs about as much as a read.
      entry.neededReads = MAX_READS
      return false
    }
    const bytes = textBytes(text) + shape.bytes
    if (!memory.hasRoomForDerived(bytes)) return false
    entry.parsed = { text, value, bytes }
    this.charge(bytes)
    return true
  }

  private drop(entry: Entry): void {
    if (entry.parsed !== undefined) this.charge(-entry.parsed.bytes)
    entry.parsed = undefined
    entry.reads = 0
  }

  private charge(bytes: number): void {
    this.bytes += bytes
    this.memory.chargeCache(bytes)
    if (this.bytes > 0) this.memory.derived.add(this)
    else this.memory.derived.delete(this)
  }
}

function postpone(entry: Entry): void {
  entry.reads = 0
  entry.neededReads = Math.min(MAX_READS, 2 * entry.neededReads)
}

/** Returns a deep copy of a parsed value. */
export function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) {
    const items = value.slice()
    for (let at = 0; at < items.length; at++) {
      if (typeof items[at] === 'object') items[at] = copyOf(items[at])
    }
    return items
  }
  // The spread defines a member named `__proto__` as an ordinary property, as `JSON.parse` does.
  const copy: Record<string, unknown> = { ...value }
  for (const name in copy) {
    const child = copy[name]
    if (typeof child === 'object' && Object.hasOwn(copy, name)) copy[name] = copyOf(child)
  }
  return copy
}

/** Returns true only if `value` passes the codec's validation, and has the same encoding as `parsed`. */
export function encodesAs(value: unknown, parsed: unknown): boolean {
  if (typeof parsed !== 'object' || parsed === null) return Object.is(value, parsed)
  if (typeof value !== 'object' || value === null) return false
  if (Object.getPrototypeOf(value) !== Object.getPrototypeOf(parsed)) return false
  if (typeof (value as { toJSON?: unknown }).toJSON === 'function') return false
  if (Object.getOwnPropertySymbols(value).length > 0) return false
  if (Array.isArray(parsed)) {
    if (!Array.isArray(value) || value.length !== parsed.length) return false
    for (let at = 0; at < parsed.length; at++) if (!encodesAs(value[at], parsed[at])) return false
    return Object.values(value).length === parsed.length
  }
  if (Array.isArray(value)) return false
  const names = Object.keys(parsed)
  let at = 0
  for (const name in value) {
    if (!Object.prototype.hasOwnProperty.call(value, name) || names[at++] !== name) return false
    const child = (value as Record<string, unknown>)[name]
    if (!encodesAs(child, (parsed as Record<string, unknown>)[name])) return false
  }
  return at === names.length
}
