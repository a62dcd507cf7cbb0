/**
 * One operation as its client observed it. All times are in milliseconds on a single global clock.
 */
export interface Operation<I = unknown, O = unknown> {
  readonly client: number
  /** The key that the operation accesses. The operations on each key are checked independently. */
  readonly key: string
  readonly input: I
  readonly begin: number
  /**
   * The time at which the operation completed, or Infinity if the client never learned its outcome.
   */
  end: number
  /** The result of the operation. Undefined while `end` is Infinity. */
  output: O | undefined
}

/**
 * Records the requests of clients and the responses they received, so that `unexplained` can check
 * them for linearizability.
 *
 * @example
 * const history = new History<number, number>(() => world.now)
 * await history.call(1, 'visits', 1, () => addToCounter('visits', 1))
 * const failure = unexplained(history.operations, COUNTER)
 */
export class History<I = unknown, O = unknown> {
  readonly operations: Operation<I, O>[] = []
  private readonly now: () => number

  /** @param now Returns the current time in milliseconds, for example `() => world.now`. */
  constructor(now: () => number) {
    this.now = now
  }

  /**
   * Runs `work` and records it as an operation. Resolves with the result, or with undefined if
   * `work` rejects.
   *
   * A rejected operation stays in the history with an unknown outcome, because it may still have
   * taken effect. If `isRefused` returns true for the error, the operation is known to have had no
   * effect and is removed.
   */
  async call(
    client: number,
    key: string,
    input: I,
    work: () => Promise<O>,
    isRefused: (error: unknown) => boolean = () => false,
  ): Promise<O | undefined> {
    const begin = this.now()
    const operation: Operation<I, O> = {
      client,
      key,
      input,
      begin,
      end: Infinity,
      output: undefined,
    }
    this.operations.push(operation)
    try {
      const output = await work()
      operation.end = this.now()
      operation.output = output
      return output
    } catch (error) {
      if (isRefused(error)) this.operations.splice(this.operations.indexOf(operation), 1)
      return undefined
    }
  }
}
