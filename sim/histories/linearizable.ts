import type { Operation } from './history.js'

/** What operations do to one key, if they happen one after the other. */
export interface Model<S, I, O> {
  readonly initial: S
  /**
   * The state after an operation; undefined: it cannot have had this output in this state. Where the
   * client got no answer, `output` is undefined, and any would do.
   */
  step(state: S, input: I, output: O | undefined): S | undefined
  /** Equal for equal states. */
  keyOf(state: S): string
}

/** What was found about the operations on a key that no order explains. */
export interface Unexplained<I, O> {
  readonly key: string
  /** As many operations as could be put in an order, in that order. */
  readonly explained: readonly Operation<I, O>[]
  /** The one that does not fit behind them. */
  readonly odd: Operation<I, O>
}

/**
 * Looks for an order of the operations on each key that explains all answers, and in which none comes
 * before one that had ended when it began (Herlihy and Wing, TOPLAS 1990). Returns the first key without
 * such an order; undefined: the history is linearizable. The search is that of Wing and Gong (1993),
 * with Lowe's memory of what was tried (2017).
 *
 * @throws Error if there are more orders to try than `statesMax`: too many operations on one key overlap
 */
export function unexplained<S, I, O>(
  operations: readonly Operation<I, O>[],
  model: Model<S, I, O>,
  maxStates: number = 1_000_000,
): Unexplained<I, O> | undefined {
  const keys = new Set(operations.map(({ key }) => key))
  for (const key of keys) {
    const ofKey = operations.filter((one) => one.key === key)
    const found = new LinearizationSearch(ofKey, model, maxStates).run()
    if (found !== undefined) return { key, ...found }
  }
  return undefined
}

/** An operation that has been put in order, and how to take it back. */
interface Step<S> {
  readonly index: number
  readonly before: S
}

/**
 * Puts the operations on one key in order, and goes back where that leads nowhere. First come those that
 * have ended. Those without an answer may have happened at any time after their begin, or never: they
 * are tried last, and only the first one of equal ones.
 */
class LinearizationSearch<S, I, O> {
  private readonly ended: readonly Operation<I, O>[]
  /** All of them: those that have ended, then those that may never have happened. */
  private readonly all: readonly Operation<I, O>[]
  private readonly inputs: readonly string[]
  private readonly model: Model<S, I, O>
  private readonly done: Uint8Array
  /** Sets of ordered operations with the state after them that led nowhere. */
  private readonly tried = new Set<string>()
  private readonly steps: Step<S>[] = []
  private best: readonly number[] = []

  private readonly maxStates: number

  constructor(operations: readonly Operation<I, O>[], model: Model<S, I, O>, maxStates: number) {
    const sorted = operations.toSorted((a, b) => a.begin - b.begin)
    this.ended = sorted.filter(({ end }) => end < Infinity)
    this.all = [...this.ended, ...sorted.filter(({ end }) => end === Infinity)]
    this.inputs = this.all.map(({ input }) => JSON.stringify(input))
    this.model = model
    this.maxStates = maxStates
    this.done = new Uint8Array(operations.length)
  }

  run(): Omit<Unexplained<I, O>, 'key'> | undefined {
    let state = this.model.initial
    let from = 0
    while (this.done.subarray(0, this.ended.length).includes(0)) {
      const next = this.advance(state, from)
      if (next !== undefined) {
        state = next
        from = 0
        continue
      }
      const back = this.steps.pop()
      if (back === undefined) return this.failure()
      this.done[back.index] = 0
      state = back.before
      from = back.index + 1
    }
    return undefined
  }

  /** Puts the first operation from place `from` on that fits next in order; undefined: none does. */
  private advance(state: S, from: number): S | undefined {
    const { all, ended, done, model } = this
    const firstEnd = ended.reduce((first, { end }, index) => {
      return done[index] === 0 ? Math.min(first, end) : first
    }, Infinity)
    for (let index = from; index < all.length; index++) {
      if (done[index] === 1 || all[index].begin > firstEnd) continue
      const { input, output } = all[index]
      const isOpen = index >= ended.length
      if (isOpen && this.isRepeated(index)) continue
      const next = model.step(state, input, isOpen ? undefined : output)
      // Without an answer and without an effect, it makes no difference whether it happened.
      if (next === undefined || (isOpen && model.keyOf(next) === model.keyOf(state))) continue
      done[index] = 1
      const key = `${this.signature()} ${model.keyOf(next)}`
      if (this.tried.has(key)) {
        done[index] = 0
        continue
      }
      if (this.tried.size >= this.maxStates)
        throw new Error('too many orders to try: use more keys')
      this.tried.add(key)
      this.steps.push({ index, before: state })
      if (this.steps.length > this.best.length) this.best = this.steps.map((step) => step.index)
      return next
    }
    return undefined
  }

  /** Whether an equal operation without an answer, which began earlier, can be taken instead. */
  private isRepeated(index: number): boolean {
    for (let other = this.ended.length; other < index; other++) {
      if (this.done[other] === 0 && this.inputs[other] === this.inputs[index]) return true
    }
    return false
  }

  /** The operations that are in order, as a short text. */
  private signature(): string {
    const first = this.done.indexOf(0)
    const last = this.done.lastIndexOf(1)
    return `${first} ${this.done.subarray(first, last + 1).join('')}`
  }

  private failure(): Omit<Unexplained<I, O>, 'key'> {
    const explained = this.best.map((index) => this.all[index])
    const rest = this.all.filter((one) => !explained.includes(one) && one.end < Infinity)
    const [odd] = rest.toSorted((a, b) => a.end - b.end)
    return { explained, odd }
  }
}

/** Reads and writes of one value. */
export type RegisterInput = { readonly write: unknown } | 'read'

/** A register: a read returns what was written last; at first undefined. */
export const REGISTER: Model<unknown, RegisterInput, unknown> = {
  initial: undefined,
  step(state, input, output) {
    if (input !== 'read') return { value: input.write }
    const held = (state as { value: unknown } | undefined)?.value
    return JSON.stringify(output) === JSON.stringify(held)
      ? (state ?? { value: undefined })
      : undefined
  },
  keyOf: (state) => `${JSON.stringify(state)}`,
}

/** A counter: each operation adds a number, 0 to read, and returns the sum; at first 0. */
export const COUNTER: Model<number, number, number> = {
  initial: 0,
  step: (sum, add, output) => {
    return output === undefined || output === sum + add ? sum + add : undefined
  },
  keyOf: String,
}
