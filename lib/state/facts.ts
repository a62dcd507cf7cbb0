/** One versioned key-value entry of a member's shared state. See `Fact` in proto/gyre.proto. */
export interface Fact {
  readonly key: string
  readonly version: number
  readonly value: Uint8Array
  readonly deleted: boolean
}

/**
 * The entries of one member's shared state that changed between two versions. See `Facts` in
 * proto/gyre.proto.
 */
export interface Facts {
  readonly owner: string
  /**
   * The incarnation that the owner had when its process started. This value distinguishes a
   * restarted process from its predecessor.
   */
  readonly run: number
  /**
   * `facts` contains the changes after this version. A value of 0 means that `facts` is a full
   * copy.
   */
  readonly since: number
  /**
   * The version of the owner's state after these changes. If `upto` is greater than `since` but
   * `facts` is empty, this message only announces the changes, and the receiver must fetch them.
   */
  readonly upto: number
  readonly facts: readonly Fact[]
}

/**
 * Fixed overhead per entry, in bytes. The overhead counts towards the size limit of shared state.
 */
const ENTRY_BYTES = 16

/**
 * Returns the size of an entry in bytes, as counted towards the size limit. Each character of the
 * key counts as three bytes, which is the worst case in UTF-8.
 */
export function factBytes({ key, value }: Pick<Fact, 'key' | 'value'>): number {
  return 3 * key.length + value.length + ENTRY_BYTES
}
