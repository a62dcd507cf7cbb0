import { createHash } from 'node:crypto'

/** An immutable value with a number that no different value of the same `Interner` has. */
export interface Interned<T> {
  readonly id: number
  readonly value: T
}

/** Stores each distinct value once, so that a model can copy and compare its states cheaply. */
export class Interner {
  private readonly known = new Map<string, Interned<unknown>>()

  /** Returns the stored value with the same contents. `value` must not be modified afterwards. */
  intern<T>(value: T): Interned<T> {
    const key = createHash('sha256').update(JSON.stringify(value, expand)).digest('base64')
    const known = this.known.getOrInsertComputed(key, () => ({ id: this.known.size + 1, value }))
    return known as Interned<T>
  }
}

function expand(_key: string, value: unknown): unknown {
  return value instanceof Map || value instanceof Set ? [...value] : value
}
