import type { VoterMemory } from '../../ownership/index.js'

/**
 * Holds this member's voter state for each ring, and persists it in the snapshot so that it
 * survives a restart.
 */
export class VoterStateStore {
  private readonly known: Map<string, VoterMemory>
  private readonly keep: (() => Promise<boolean>) | undefined
  /**
   * The number of changes made and the number known to be durable. The count starts at 1 because
   * the state read at startup may not have been synced to disk.
   */
  private changes = 1
  private written = 0

  /**
   * `keep` writes the snapshot and resolves with whether that succeeded. It is undefined if this
   * member has no snapshot file.
   */
  constructor(past: ReadonlyMap<string, VoterMemory>, keep: (() => Promise<boolean>) | undefined) {
    this.known = new Map(past)
    this.keep = keep
  }

  get all(): ReadonlyMap<string, VoterMemory> {
    return this.known
  }

  /** Whether any changes have yet to be persisted. Always false without a snapshot file. */
  get isUnwritten(): boolean {
    return this.keep !== undefined && this.written < this.changes
  }

  of(ring: string): VoterMemory | undefined {
    return this.known.get(ring)
  }

  remember(ring: string, memory: VoterMemory): void {
    this.known.set(ring, memory)
    this.changes++
  }

  /** Persists the current state, and then calls back with whether it is durable. */
  async whenKept(then: (isKept: boolean) => void): Promise<void> {
    const { changes } = this
    const isKept = (await this.keep?.()) ?? false
    if (isKept) this.written = Math.max(this.written, changes)
    then(isKept)
  }
}
