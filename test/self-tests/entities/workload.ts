import type { GyreError } from '../../../lib/base/error.js'
import type { Entities } from '../../../lib/entities/index.js'
import { findDisorder, findForeignItem, findLostItem } from '../../../sim/histories/append-log.js'
import { History } from '../../../sim/histories/history.js'
import { type Model, unexplained } from '../../../sim/histories/linearizable.js'
import type { Journal, JournalState } from './journal.js'
import type { Expectation } from './loss-audit.js'

/** The keys of the journals that are appended to. */
export const KEYS: readonly string[] = ['ann', 'bob', 'cyd']
/** The key of the journal that is swapped and destroyed. */
const SWAPPED_KEY = 'dee'
const KINDS = 'append append read read read fail relay post post remind swap destroy'.split(' ')
const MAX_REMINDER_MS = 700

const SWAP: Model<string, string, string> = {
  initial: '',
  step: (state, input, output = state) => (output === state ? input : undefined),
  keyOf: (state) => state,
}

/** A call that gyre has given up, because two owners seemed to have died or hung during it. */
export interface LostCall {
  readonly error: string
  readonly fromMs: number
  readonly untilMs: number
}

/** Makes random calls to the journals, records them, and checks the results. */
export class Workload {
  /** The errors of the calls that failed although their method did not throw. */
  readonly failures: string[] = []
  /** The failed calls that have blamed two owners. The audit checks that two owners were affected. */
  readonly lostCalls: LostCall[] = []
  private readonly clock: { readonly now: number }
  /** A logical clock orders even the events that happen at the same virtual time. */
  private ticks = 0
  private readonly lists = new History<string | undefined, string[]>(() => ++this.ticks)
  private readonly swaps = new History<string, string>(() => ++this.ticks)

  constructor(clock: { readonly now: number }) {
    this.clock = clock
  }

  /** The first error that two crashes during one call cannot justify. */
  get otherFailure(): string | undefined {
    return this.failures.find((error) => !this.lostCalls.some((lost) => lost.error === error))
  }

  /** Makes one random call. The promise never rejects. */
  call(journals: Entities<Journal>, kind: string = oneOf(KINDS)): Promise<unknown> {
    const item = `${kind}-${++this.ticks}`
    const key = oneOf(KEYS)
    const to = oneOf(KEYS.filter((other) => other !== key))
    const journal = journals.get(key)
    if (kind === 'relay') return this.relay(journals, item, [key, to].toSorted())
    if (kind === 'swap' || kind === 'destroy') {
      const value = kind === 'swap' ? item : ''
      const swap = (): Promise<string> => journals.get(SWAPPED_KEY).swap(value)
      return this.swaps.call(0, SWAPPED_KEY, value, swap, this.judge())
    }
    const calls: Record<string, () => Promise<string[]>> = {
      append: () => journal.append(item),
      read: () => journal.read(),
      fail: () => journal.fail(item, to),
      post: () => journal.post(item, to),
      remind: () => journal.remind(item, MAX_REMINDER_MS * Math.random()),
    }
    return this.lists.call(0, key, kind === 'read' ? undefined : item, calls[kind], this.judge())
  }

  /** Writes to every journal. Returns whether all calls have succeeded. */
  async writeAll(journals: Entities<Journal>): Promise<boolean> {
    const item = `final-${++this.ticks}`
    const swap = (): Promise<string> => journals.get(SWAPPED_KEY).swap(item)
    const appends = KEYS.map((key) => {
      return this.lists.call(0, key, item, () => journals.get(key).append(item), this.judge())
    })
    const swapped = this.swaps.call(0, SWAPPED_KEY, item, swap, this.judge())
    return !(await Promise.all([swapped, ...appends])).includes(undefined)
  }

  /** Describes the first violation in the histories. Call this method after `writeAll`. */
  findViolation(expectationFor: (key: string) => Expectation): string | undefined {
    for (const key of KEYS) {
      const operations = this.lists.operations.filter((one) => one.key === key)
      const expected = expectationFor(key)
      const lost = expected === 'durable' ? findLostItem(operations) : undefined
      if (lost !== undefined) return `"${key}" has lost a write without a report: ${lost}`
      if (expected !== 'linearizable') continue
      const found = findForeignItem(operations) ?? findDisorder(operations)
      if (found !== undefined) return `the history of "${key}" is not linearizable: ${found}`
    }
    const isChecked = expectationFor(SWAPPED_KEY) === 'linearizable'
    const odd = isChecked ? unexplained(this.swaps.operations, SWAP)?.odd : undefined
    const swap = odd && `swapping in "${odd.input}" cannot have returned "${odd.output}"`
    return swap && `the history of "${SWAPPED_KEY}" is not linearizable: ${swap}`
  }

  /** Nested calls go from a lower key to a higher key, because opposite calls would deadlock. */
  private relay(journals: Entities<Journal>, item: string, [key, to]: string[]): Promise<unknown> {
    const both = journals.get(key).relay(item, to)
    return Promise.all([
      this.lists.call(0, key, item, async () => (await both)[0], this.judge()),
      // A nested call is not rolled back with its parent, so its outcome is then unknown.
      this.lists.call(0, to, item, async () => (await both)[1]),
    ])
  }

  /** Returns a function that records the error of a new call, and returns true for a rollback. */
  judge(): (cause: unknown) => boolean {
    const fromMs = this.clock.now
    return (cause) => {
      const error = String(cause)
      if (error.includes('the injected fault')) return true
      const isLost = (cause as GyreError).code === 'CALL_LOST' && error.includes('two owners')
      if (isLost) this.lostCalls.push({ error, fromMs, untilMs: this.clock.now })
      this.failures.push(error)
      return false
    }
  }
}

/** Describes a message or an alarm that has not taken effect exactly once, in the states of `KEYS`. */
export function findUnsettled(
  states: readonly JournalState[],
  isLost: (key: string) => boolean,
): string | undefined {
  const intact = [...KEYS.entries()].filter(([, key]) => !isLost(key))
  for (const [index, key] of intact) {
    const { sent, reminders, idleAlarms } = states[index]
    if (reminders.length > 0) return `the alarm of "${key}" has not run for [${reminders}]`
    if (idleAlarms > 0) return `"${key}" has committed an alarm that was not set`
    for (const [other, to] of intact) {
      const { received } = states[other]
      const [out, arrived] = [String(sent[to] ?? []), String(received[key] ?? [])]
      if (out !== arrived)
        return `"${key}" has sent [${out}] to "${to}", which has received [${arrived}]`
    }
  }
  return undefined
}

/** Inside a simulation, `Math.random` is derived from the seed. */
export function oneOf<T>(values: readonly T[]): T {
  return values[Math.floor(Math.random() * values.length)]
}
