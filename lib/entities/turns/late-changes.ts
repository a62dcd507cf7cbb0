import { isDeepStrictEqual } from 'node:util'
import type { GyreError } from '../../base/error.js'
import type { Call } from '../calls/call.js'
import type { Entity } from '../definition/entity.js'
import { type ParsedStates, encodesAs } from '../records/parsed-states.js'
import type { ValueCodec } from '../records/value-codec.js'
import type { TurnReporter } from '../reports/turn-reporter.js'

/** The most turns of one method that are sampled in one tick. */
const MAX_SAMPLES = 8
/** The total length of the watched states, beyond which a method has at most one watched turn. */
const MAX_LENGTH = 262_144
/** The length that a watched state counts for beside its text. */
const ENTRY_LENGTH = 256
/** The ages at which a state is compared, in ticks. */
const AGES = [1, 2, 8]

/** A test that a late change must fail. */
export interface LateChangeTest {
  fail(error: GyreError): void
  /** Called when code uses `this.state` after its method has returned. */
  accessed?(): void
  closed?(): void
}

/** Returns the test in which a type is being opened. `check` compares all watched states of the type. */
type FindTest = (check: () => void) => LateChangeTest | undefined

let findTest: FindTest | undefined

/** Lets the simulator fail its tests. */
export function testLateChanges(find: FindTest): void {
  findTest = find
}

/** The state of a turn whose method has returned. */
interface Watched extends Pick<Call, 'key' | 'method'> {
  /** The encoded state at the time of the return. */
  readonly text: string
  state: unknown
  age: number
}

/**
 * Reports code that changes its private copy of the state after its method has returned, by comparing
 * that copy with the committed text. Unlike a proxy or a frozen copy, this changes nothing for that code.
 * Outside a test, only samples are watched, because the mistake lies in a method's code, and recurs.
 */
export class LateChanges {
  test: LateChangeTest | undefined = findTest?.(() => this.check())
  private readonly codec: ValueCodec
  private readonly parsedStates: ParsedStates
  private readonly reporter: TurnReporter
  private readonly watched = new Set<Watched>()
  /** The number of samples that each method has had in this tick. */
  private readonly samples = new Map<string, number>()
  private length = 0
  private isClosed = false

  constructor(codec: ValueCodec, parsedStates: ParsedStates, reporter: TurnReporter) {
    this.parsedStates = parsedStates
    this.codec = codec
    this.reporter = reporter
  }

  /** Must be called after a method has succeeded with the encoded state `text`. */
  returned(call: Call, entity: Entity, text: string): void {
    const count = this.samples.get(call.method)
    const isTest = this.test !== undefined
    const isSampled =
      count === undefined || (this.length <= MAX_LENGTH && (count < MAX_SAMPLES || isTest))
    if (isSampled) this.samples.set(call.method, (count ?? 0) + 1)
    if (isSampled || isTest) this.observe(call, entity, text, isSampled)
  }

  /** Must be called about once per second. */
  tick(): void {
    this.samples.clear()
    for (const one of this.watched) {
      if (AGES.includes(++one.age)) this.compare(one)
      if (one.age === AGES.at(-1)) this.forget(one)
      else if (this.length > MAX_LENGTH) this.samples.set(one.method, MAX_SAMPLES)
    }
  }

  /** Compares all watched states now. */
  check(): void {
    for (const one of this.watched) this.compare(one)
  }

  close(): void {
    this.check()
    this.isClosed = true
    this.watched.clear()
    this.test?.closed?.()
  }

  /** `this.state.name = await load()` uses `this.state` before the return, and a long timer uses it late. */
  private observe({ key, method }: Call, entity: Entity, text: string, isSampled: boolean): void {
    const one: Watched = { key, method, text, state: entity.state, age: 0 }
    const get = (): unknown => {
      this.watch(one)
      this.test?.accessed?.()
      return one.state
    }
    const set = (state: unknown): void => {
      one.state = state
      get()
    }
    if (isSampled) this.watch(one)
    Reflect.defineProperty(entity, 'state', { get, set })
  }

  private watch(one: Watched): void {
    one.age = 0
    if (this.isClosed || this.watched.has(one)) return
    this.watched.add(one)
    this.length += ENTRY_LENGTH + one.text.length
  }

  private forget(one: Watched): void {
    if (this.watched.delete(one)) this.length -= ENTRY_LENGTH + one.text.length
  }

  private compare(one: Watched): void {
    if (this.isUnchanged(one)) return
    this.forget(one)
    const error = this.reporter.lateChange(one)
    this.test?.fail(error)
  }

  private isUnchanged({ key, state, method, text }: Watched): boolean {
    const { codec } = this
    const parsed = this.parsedStates.get(key)
    try {
      if (parsed?.text === text && encodesAs(state, parsed.value)) return true
      const now = codec.encode(state, method, 'state')
      // A codec that encrypts may never produce the same text twice.
      return now === text || isDeepStrictEqual(codec.decode(now), codec.decode(text))
    } catch {
      return false
    }
  }
}
