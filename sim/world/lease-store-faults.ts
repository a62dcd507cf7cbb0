/** Tracks the faults that delay or drop messages between the nodes and the lease store. */
export class LeaseStoreFaults {
  /**
   * The active faults, each with the affected nodes and the extra delay. A delay of Infinity means
   * that messages are dropped.
   */
  private readonly faults = new Set<{
    readonly nodes: readonly number[]
    readonly slowMs: number
  }>()

  /**
   * Delays the messages between these nodes and the store by `slowMs`, or drops them if `slowMs` is
   * Infinity. Returns a function that ends the fault.
   */
  trouble(nodes: readonly number[], slowMs: number): () => void {
    const fault = { nodes, slowMs }
    this.faults.add(fault)
    return () => void this.faults.delete(fault)
  }

  /**
   * Returns the current extra delay of a node's messages in milliseconds, or Infinity if they are
   * dropped.
   */
  delayMs(node: number): number {
    let delay = 0
    for (const { nodes, slowMs } of this.faults) if (nodes.includes(node)) delay += slowMs
    return delay
  }
}
