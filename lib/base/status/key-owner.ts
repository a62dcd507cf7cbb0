/** The owner of a routing key. The owner and its endpoint are absent if the slot has no owner. */
export interface KeyOwner {
  readonly key: string | number
  readonly slot: number
  readonly owner?: string
  readonly endpoint?: string
  readonly term?: string
  readonly confidence?: string
}

/** The response of `GET /rings/NAME/owner`. An integer has another slot than the string of its digits. */
export interface KeyOwners extends KeyOwner {
  readonly asInteger?: KeyOwner
}

export function describeOwner({ key, slot, owner, endpoint, confidence }: KeyOwner): string {
  const subject = `${typeof key === 'number' ? `the integer key ${key}` : `key "${key}"`} in slot ${slot}`
  if (owner === undefined) return `no member owns ${subject}`
  return `${owner} at ${endpoint} owns ${subject} (${confidence})`
}

/** Returns one sentence for each reading of a key. */
export function describeOwners(owners: KeyOwners): string[] {
  return [owners, owners.asInteger ?? []].flat().map(describeOwner)
}
