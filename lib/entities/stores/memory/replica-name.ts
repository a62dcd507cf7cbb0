/** The parts of a replica's name. */
export interface ReplicaName {
  /** The id of the member. It comes first, so that names sort like ids. */
  readonly id: string
  /** The instance id of the member's process. */
  readonly instance: string
  /** Counts the tables that the process has opened, because a reopened table is empty. */
  readonly opening: number
}

/** The maximum number of member ids in a message. */
const MAX_LISTED_IDS = 20
const NAME_PATTERN = /^(.+) ([0-9a-f]{1,64}) ([0-9]{1,15})$/s

export function formatName({ id, instance, opening }: ReplicaName): string {
  return `${id} ${instance} ${opening}`
}

export function isName(name: string): boolean {
  return NAME_PATTERN.test(name)
}

/** Splits a name for which `isName` is true. */
export function parseName(name: string): ReplicaName {
  const second = name.lastIndexOf(' ')
  const first = name.lastIndexOf(' ', second - 1)
  const opening = Number(name.slice(second + 1))
  return { id: name.slice(0, first), instance: name.slice(first + 1, second), opening }
}

/** Formats member ids for a message. */
export function quoteIds(ids: readonly string[]): string {
  return ids
    .slice(0, MAX_LISTED_IDS)
    .map((id) => `"${id}"`)
    .join(', ')
}

/** Formats the member ids of replicas for a message. */
export function listIds(names: readonly string[]): string {
  return quoteIds(names.map((name) => parseName(name).id))
}
