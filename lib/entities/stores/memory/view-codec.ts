import {
  type Assignment,
  type Eviction,
  MAX_EVICTIONS,
  MAX_STALLS,
  memoize,
  namesIn,
  type View,
} from '../replication/index.js'
import {
  expect,
  finite,
  type FrameReader,
  integer,
  list,
  name,
  optional,
  record,
  text,
} from './frame.js'

/** The new assignment of the slots that change in the same way. */
type Edit = [holders: number[], learners: number[], emptiedIn: number, slots: number[]]

/** The proposer sends the same changes to every replica. */
const encodedChanges = new WeakMap<View, object>()

/** Slots refer to assignments by index, and assignments to names, which keeps a view small. */
export function encodeView(view: View): object {
  const names = [...namesIn(view)]
  const distinct = [...new Set(view.slots)]
  const [nameIndex, assignmentIndex] = [indexIn(names), indexIn(distinct)]
  const assignments = distinct.map(({ holders, learners, changedIn, emptiedIn }) => {
    return [holders.map(nameIndex), learners.map(nameIndex), changedIn, emptiedIn]
  })
  return { ...view, names, assignments, slots: view.slots.map(assignmentIndex) }
}

export function decodeView(value: unknown, reader: FrameReader): View {
  const view = record(value)
  const history = record(view.history)
  const number = integer(view.number)
  const nameAt = lookupIn(list(view.names).map(name))
  const voters = list(view.voters).map((voter) => {
    return { name: name(record(voter).name), addedIn: integer(record(voter).addedIn, number) }
  })
  const assignments = list(view.assignments).map((fields) => {
    const [holders, learners, changedIn, emptiedIn] = list(fields)
    return decodeAssignment({ holders, learners, changedIn, emptiedIn }, nameAt, number)
  })
  expect(voters.length > 0)
  return {
    id: text(view.id),
    history: { startedAt: finite(history.startedAt), founder: name(history.founder) },
    number,
    voters,
    evictions: decodeEvictions(view.evictions, number),
    ...decodeObstacles(view),
    slots: reader.perSlot(view.slots).map(lookupIn(assignments)),
  }
}

/**
 * Encodes how a view differs from its predecessor `base`. Replicas are referred to by their index among
 * the names of `base`, which are followed by the new names. In the edit of a slot, the slot's previous
 * holders and learners precede those names, so that many slots share one edit.
 */
export function encodeChanges(view: View, base: View): object {
  const known = encodedChanges.get(view)
  if (known !== undefined) return known
  const { id, number, stalls, crowded } = view
  const oldNames = namesIn(base)
  const names = [...namesIn(view)].filter((one) => !oldNames.has(one))
  const nameIndex = indexIn([...oldNames, ...names])
  const editsByKey = new Map<string, Edit>()
  view.slots.forEach(({ holders, learners, changedIn, emptiedIn }, slot) => {
    if (changedIn !== number) return
    const assigned = assignedIn(base.slots[slot])
    const indexOf = (one: string): number =>
      assigned.includes(one) ? assigned.indexOf(one) : assigned.length + nameIndex(one)
    const edit: Edit = [holders.map(indexOf), learners.map(indexOf), emptiedIn, []]
    const key = JSON.stringify(edit)
    const [, , , slots] = editsByKey.getOrInsert(key, edit)
    slots.push(slot)
  })
  const edits = [...editsByKey.values()]
  const voters = view.voters.map((voter) => nameIndex(voter.name))
  const evictions = view.evictions.filter(({ removedIn }) => removedIn === number)
  const changes = { id, names, voters, evictions, stalls, crowded, edits }
  encodedChanges.set(view, changes)
  return changes
}

/** Returns the successor of `base`. */
export function decodeChanges(value: unknown, base: View, reader: FrameReader): View {
  const changes = record(value)
  const number = base.number + 1
  const names = [...namesIn(base), ...list(changes.names).map(name)]
  const oldVoters = new Map(base.voters.map((voter) => [voter.name, voter]))
  const voters = list(changes.voters)
    .map(lookupIn(names))
    .map((one) => oldVoters.get(one) ?? { name: one, addedIn: number })
  const slots = [...base.slots]
  for (const edit of list(changes.edits)) {
    const [holders, learners, emptiedIn, edited] = list(edit)
    const apply = memoize((old: Assignment) => {
      const nameAt = lookupIn([...assignedIn(old), ...names])
      return decodeAssignment({ holders, learners, changedIn: number, emptiedIn }, nameAt, number)
    })
    for (const slot of list(edited).map((one) => reader.slot(one)))
      slots[slot] = apply(base.slots[slot])
  }
  expect(voters.length > 0)
  return {
    id: text(changes.id),
    history: base.history,
    number,
    voters,
    evictions: [...base.evictions, ...decodeEvictions(changes.evictions, number)].slice(
      -MAX_EVICTIONS,
    ),
    ...decodeObstacles(changes),
    slots,
  }
}

function assignedIn({ holders, learners }: Assignment): string[] {
  return [...holders, ...learners]
}

function indexIn<T>(items: readonly T[]): (item: T) => number {
  const indexes = new Map(items.map((item, index) => [item, index]))
  return (item) => indexes.get(item) as number
}

function lookupIn<T>(items: readonly T[]): (index: unknown) => T {
  return (index) => items[integer(index, items.length - 1)]
}

function decodeAssignment(
  { holders, learners, changedIn, emptiedIn }: Record<keyof Assignment, unknown>,
  nameAt: (index: unknown) => string,
  viewNumber: number,
): Assignment {
  expect(list(holders).length > 0)
  return {
    holders: list(holders).map(nameAt),
    learners: list(learners).map(nameAt),
    changedIn: integer(changedIn, viewNumber),
    emptiedIn: integer(emptiedIn, viewNumber),
  }
}

function decodeEvictions(value: unknown, viewNumber: number): Eviction[] {
  return list(value, MAX_EVICTIONS).map((one) => decodeEviction(one, viewNumber))
}

function decodeEviction(value: unknown, viewNumber: number): Eviction {
  const { name: evicted, removedIn, byMinority } = record(value)
  expect(byMinority === undefined || byMinority === true)
  const eviction = { name: name(evicted), removedIn: integer(removedIn, viewNumber) }
  return byMinority ? { ...eviction, byMinority } : eviction
}

function decodeObstacles(view: Record<string, unknown>): Pick<View, 'stalls' | 'crowded'> {
  const stalls = optional(view.stalls, (all) => {
    return list(all, MAX_STALLS).map((one) => {
      return { primary: name(record(one).primary), follower: name(record(one).follower) }
    })
  })
  const crowded = optional(view.crowded, (all) => list(all).map(name))
  return { ...(stalls && { stalls }), ...(crowded && { crowded }) }
}
