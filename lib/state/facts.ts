/** An entry of a member's state: `Fact` of proto/gyre.proto. */
export interface Fact {
  readonly key: string
  readonly version: number
  readonly value: Uint8Array
  readonly deleted: boolean
}

/** Entries of one member that changed after `since`: `Facts` of proto/gyre.proto. */
export interface Facts {
  readonly owner: string
  /** The incarnation with which the owner started. */
  readonly run: number
  /** `facts` are the entries changed after this version; 0: all entries that exist. */
  readonly since: number
  /** The owner's version that `facts` lead up to. Above `since` with no `facts`: ask for them. */
  readonly upto: number
  readonly facts: readonly Fact[]
}

/** Bytes that each entry counts towards `STATE_BYTES_MAX`, besides its key and value. */
const ENTRY_BYTES = 16

/** Bytes that an entry counts towards `STATE_BYTES_MAX`. Each character of its key counts as 3. */
export function factBytes({ key, value }: Pick<Fact, 'key' | 'value'>): number {
  return 3 * key.length + value.length + ENTRY_BYTES
}
