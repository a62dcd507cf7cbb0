/** A receiver keeps about this many receipts of a sender before a floor discards them. */
const FLOOR_INTERVAL = 8
/** The results of a whole interval accumulate in the receiver, where they may take about 2 kB. */
const MAX_RESULT_LENGTH = 2_048 / FLOOR_INTERVAL

/** Returns whether the receipts of nested calls are too many or too large to be kept for long. */
export function isBulky(nestedCalls: number, resultLength: number): boolean {
  return nestedCalls >= FLOOR_INTERVAL || resultLength > MAX_RESULT_LENGTH
}

/**
 * Chooses the messages, alarms and callbacks that carry floors. A floor costs a check of the write mark,
 * which is a round trip to the database, and its absence costs only receipts. See `LossDetector.verify`.
 */
export class FloorSampler {
  /** The methods that have caused a bulky turn at any depth. Their receipts would slow down or fill the receivers. */
  private readonly bulky = new Set<string>()

  noteBulky(method: string): void {
    this.bulky.add(method)
  }

  /** The choice is random, because a fixed interval could always skip the same receiver. */
  selects(method: string): boolean {
    return this.bulky.has(method) || Math.random() * FLOOR_INTERVAL < 1
  }
}
