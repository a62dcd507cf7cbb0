import type { Turn } from '../turns/turn.js'
import { isDeletion } from './growth.js'

/** The number of turns of a method that are trusted at first, and after one of them has destroyed its entity. */
const [INITIAL_CREDIT, CREDIT] = [4, 16]

/**
 * Decides which turns are clean-ups, whose nested calls have room even on a store that has used up its
 * reserve. A method can call `destroy()` after those calls, so it is judged by its earlier turns. The
 * credit bounds the room that a method takes if it only reads.
 */
export class CleanUps {
  private readonly credits = new Map<string, number>()
  private readonly trusted = new WeakSet<Turn>()

  /** Must be called before the first nested call of a turn on a stored state, while memory is short. */
  nests(turn: Turn): void {
    const credit = this.credits.get(turn.call.method) ?? INITIAL_CREDIT
    if (credit === 0) return
    this.credits.set(turn.call.method, credit - 1)
    this.trusted.add(turn)
  }

  succeeded(turn: Turn): void {
    if (turn.nested !== undefined && isDeletion(turn)) this.credits.set(turn.call.method, CREDIT)
  }

  includes(turn: Turn): boolean {
    return isDeletion(turn) || this.trusted.has(turn)
  }
}
