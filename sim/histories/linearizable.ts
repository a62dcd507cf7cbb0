import type { Operation } from './history.js'

/**
 * The sequential specification of one key, which defines how operations behave when they run one at
 * a time.
 */
export interface Model<S, I, O> {
  readonly initial: S
  /**
   * Returns the state after an operation, or undefined if the operation cannot produce `output` in
   * this state. If the client received no response, `output` is undefined and any result is
   * acceptable.
   */
  step(state: S, input: I, output: O | undefined): S | undefined
  /** Returns a string that identifies the state. Equal states must have equal strings. */
  keyOf(state: S): string
}

/** Describes a key whose operations are not linearizable. */
export interface Unexplained<I, O> {
  readonly key: string
  /** The longest valid sequence of operations that was found. */
  readonly explained: readonly Operation<I, O>[]
  /** The operation that cannot validly follow the sequence in `explained`. */
  readonly odd: Operation<I, O>
}

/**
 * Checks whether a history is linearizable (Herlihy and Wing, TOPLAS 1990). For each key, it
 * searches for a sequential order that explains all responses and that respects real time, so that
 * no operation precedes one that completed before it began. The algorithm is that of Wing and Gong
 * (1993), with Lowe's memoisation (2017).
 *
 * @returns The first key that has no such order, or undefined if the history is linearizable.
 * @throws Error if the search exceeds `maxStates`, which happens when too many operations on one
 * key overlap.
 * @example
 * const failure = unexplained(history.operations, REGISTER)
 * if (failure) console.log(`key ${failure.key} is not linearizable`, failure.odd)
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

/**
 * One step of the search. It holds the operation that was appended to the candidate order, and the
 * previous state, which is needed for backtracking.
 */
interface Step<S> {
  readonly index: number
  readonly before: S
}

/**
 * Uses backtracking to search for a valid order of the operations on one key. Completed operations
 * are tried first. An operation without a response may have taken effect at any time after it
 * began, or never, so such operations are tried last. If several of them are identical, only the
 * earliest is tried.
 */
class LinearizationSearch<S, I, O> {
  private readonly ended: readonly Operation<I, O>[]
  /** All operations on the key, with the completed ones first and those without a response last. */
  private readonly all: readonly Operation<I, O>[]
  private readonly inputs: readonly string[]
  private readonly model: Model<S, I, O>
  private readonly done: Uint8Array
  /**
   * The search states that have already been explored. Each is identified by the set of operations
   * ordered so far and the resulting model state.
   */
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

  /**
   * Appends the first valid operation at or after index `from` to the order. Returns the new state,
   * or undefined if no operation is valid.
   */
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
      // Skip an operation that has no response and does not change the state, because including it
      // cannot make any other operation valid.
      if (next === undefined || (isOpen && model.keyOf(next) === model.keyOf(state))) continue
      done[index] = 1
      const key = `${this.signature()} ${model.keyOf(next)}`
      if (this.tried.has(key)) {
        done[index] = 0
        continue
      }
      if (this.tried.size >= this.maxStates)
        throw new Error(
          'cannot check linearizability because one key has too many concurrent operations; spread the operations over more keys',
        )
      this.tried.add(key)
      this.steps.push({ index, before: state })
      if (this.steps.length > this.best.length) this.best = this.steps.map((step) => step.index)
      return next
    }
    return undefined
  }

  /**
   * Returns true if an identical, earlier operation without a response is still available and can
   * be used instead.
   */
  private isRepeated(index: number): boolean {
    for (let other = this.ended.length; other < index; other++) {
      if (this.done[other] === 0 && this.inputs[other] === this.inputs[index]) return true
    }
    return false
  }

  /** Encodes the set of operations that are already ordered as a short string. */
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

/** An operation on a register, which is either a write of a value or a read. */
export type RegisterInput = { readonly write: unknown } | 'read'

/**
 * The model of a register. A read returns the last value written, or undefined before the first
 * write.
 */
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

/**
 * The model of a counter that starts at 0. Each operation adds a number and returns the new total,
 * so adding 0 is a read.
 */
export const COUNTER: Model<number, number, number> = {
  initial: 0,
  step: (sum, add, output) => {
    return output === undefined || output === sum + add ? sum + add : undefined
  },
  keyOf: String,
}
