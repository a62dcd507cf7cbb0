/**
 * Stores one number for each pair of an observing node and an observed member (the subject). Memory
 * is allocated for a subject only when a value is first stored for it.
 */
export class NodePairTable {
  private readonly columns = new Map<number, Float64Array>()
  private readonly defaultValue: number
  /** For each observer, the value to return for subjects that have no stored value. */
  private readonly initial: Float64Array

  constructor(nodes: number, initial: number) {
    this.defaultValue = initial
    this.initial = new Float64Array(nodes).fill(initial)
  }

  get(observer: number, subject: number): number {
    return this.columns.get(subject)?.[observer] ?? this.initial[observer]
  }

  set(observer: number, subject: number, value: number): void {
    let column = this.columns.get(subject)
    if (column === undefined) {
      column = this.initial.slice()
      this.columns.set(subject, column)
    }
    column[observer] = value
  }

  /**
   * Sets all values of one observer to `value`, which defaults to the initial value of the table.
   */
  clear(observer: number, value: number = this.defaultValue): void {
    this.initial[observer] = value
    for (const column of this.columns.values()) column[observer] = value
  }
}
