import { newOperation, type View } from '../../../lib/entities/stores/replication/index.js'
import { forbid } from '../../../sim/histories/forbid.js'
import { maySplit } from '../../../sim/histories/permitted-split.js'
import { type Adoption, KEY, type NumberedOperation } from './replica-steps.js'

/** The number of hosts that a new history needs. */
export const MIN_MEMBERS = 2

/** An operation whose client has no result yet. */
export interface OpenCall {
  readonly operation: NumberedOperation
  /** The value that was confirmed when the call started. */
  readonly floor: string
  /** The replica that is executing the operation, or undefined if the client may retry it. */
  readonly at: string | undefined
}

/**
 * What an observer of all clients and replicas knows. A write appends its one-digit id to the value
 * that it replaces, so every value spells out its own history, and also serves as its etag.
 */
export interface Ledger {
  /** The longest value that any client has been shown. */
  readonly confirmed: string
  /** The ids of the writes whose clients were told that nothing was written. */
  readonly refused: string
  /** The number of operations that have started, and the number when the slot last restarted. */
  readonly started: number
  readonly erased: number
  readonly calls: readonly OpenCall[]
  /** The id of the predecessor of each decided view, which is empty for a first view. */
  readonly parents: Readonly<Record<string, string>>
  /** The holders in the view that was decided last. */
  readonly holders: readonly string[]
  /** The id of each replica's view. */
  readonly views: Readonly<Record<string, string>>
  /** The ids of the views that majorities have decided, and whose ancestors they have decided too. */
  readonly byMajority: readonly string[]
  /** Whether some replica has reported a possible loss. */
  readonly isUncertain: boolean
  /** Whether the history has split in a way that the guarantees permit. */
  readonly hasSplit: boolean
}

/** The facts about the processes that decide whether a loss or a split is permitted. */
export interface Processes {
  readonly ended: readonly string[]
  /** The number of processes that have started after the first view. */
  readonly starts: number
  /** Whether gossip fails to report the processes that are out of reach. */
  readonly isConcealed: boolean
  /** Whether `quorumWaitMs` has expired. */
  readonly isOverdue: boolean
  readonly pastCuts: readonly string[]
}

export const EMPTY_LEDGER: Ledger = {
  confirmed: '',
  refused: '',
  started: 0,
  erased: 0,
  calls: [],
  parents: {},
  holders: [],
  views: {},
  byMajority: [],
  isUncertain: false,
  hasSplit: false,
}

/** Adds a read, or a write that replaces `stored`. The new call is the last of `calls`. */
export function startCall(ledger: Ledger, kind: 'read' | 'write', stored?: string): Ledger {
  const id = ledger.started + 1
  const value = `${stored ?? ''}${id}`
  const operation =
    kind === 'read'
      ? newOperation('load', 0, KEY)
      : newOperation('commit', 0, KEY, stored, { etag: value, data: '' })
  const call = { operation: { ...operation, id }, floor: ledger.confirmed, at: undefined }
  return { ...ledger, started: id, calls: [...ledger.calls, call] }
}

/** Records where an operation is executed. If that replica crashes, a write may have happened. */
export function sendCall(ledger: Ledger, id: number, at: string): Ledger {
  const calls = ledger.calls.map((call) => {
    if (call.operation.id !== id) return call
    const mayHaveWritten = call.operation.kind === 'commit'
    return { operation: { ...call.operation, mayHaveWritten }, floor: call.floor, at }
  })
  return { ...ledger, calls }
}

/** Lets the clients of crashed replicas retry their operations. */
export function releaseCalls(ledger: Ledger, running: readonly string[]): Ledger {
  const calls = ledger.calls.map(({ operation, floor, at }) => {
    return { operation, floor, at: running.find((name) => name === at) }
  })
  return { ...ledger, calls }
}

/** @throws Error if the result of the operation is not linearizable */
export function finishCall(ledger: Ledger, operation: NumberedOperation): Ledger {
  const { id, outcome, row, found } = operation
  const call = ledger.calls.find((one) => one.operation.id === id)
  if (call === undefined) return ledger
  const calls = ledger.calls.filter((one) => one !== call)
  if (outcome === 'retry') {
    return { ...ledger, calls: [...calls, { operation, floor: call.floor, at: undefined }] }
  }
  if (outcome === 'unknown' || ledger.hasSplit) return { ...ledger, calls }
  if (outcome === 'conflict') return { ...ledger, calls, refused: `${ledger.refused}${id}` }
  const value = (row ?? found)?.etag ?? ''
  const { confirmed } = ledger
  const action = row ? `the write of "${value}" was acknowledged` : `a read returned "${value}"`
  forbid(!value.startsWith(call.floor), `${action} after "${call.floor}" had been confirmed`)
  const isInOrder = value.startsWith(confirmed) || confirmed.startsWith(value)
  forbid(!isInOrder, `${action}, which diverges from the confirmed "${confirmed}"`)
  forbid(Number(value[0]) <= ledger.erased, `${action}, which predates a reported loss`)
  return { ...ledger, calls, confirmed: value.length > confirmed.length ? value : confirmed }
}

/** @throws Error if the replica must not adopt the view, or has failed to report a loss */
export function adoptView(ledger: Ledger, adoption: Adoption, processes: Processes): Ledger {
  const { name, old, view, isDecision, hadRow, reported } = adoption
  const decided = isDecision ? decideView(ledger, adoption, processes) : ledger
  const views = Object.entries({ ...ledger.views, [name]: view.id }).toSorted()
  const next = { ...decided, views: Object.fromEntries(views) }
  if (old === undefined) return next
  forbid(
    descends(next, old.id, view.id),
    `a replica returned from view ${old.id} to view ${view.id}`,
  )
  const isSuccessor = descends(next, view.id, old.id)
  const isMinority =
    !next.byMajority.includes(view.id) && old.history.founder === view.history.founder
  forbid(
    !isSuccessor && isMinority && next.byMajority.includes(old.id),
    `the majority's view ${old.id} was abandoned for the minority's view ${view.id}`,
  )
  const isEmptied = isSuccessor && view.slots[0].emptiedIn > old.number
  forbid(isEmptied && !reported.includes('emptied'), 'the slot restarted empty without a report')
  const isSilent = !isSuccessor && hadRow && reported.length === 0
  forbid(isSilent, `a holder abandoned view ${old.id} for the rival ${view.id} without a report`)
  return next
}

/** Describes the violation if a holder's row lacks a confirmed write, or a refused write shows. */
export function findLoss(ledger: Ledger, name: string, stored: string): string | undefined {
  const { confirmed, refused, holders, hasSplit } = ledger
  if (hasSplit || !holders.includes(name)) return undefined
  for (const id of refused) {
    if (confirmed.includes(id)) return `write ${id} took effect, but was reported as a conflict`
  }
  if (stored.startsWith(confirmed)) return undefined
  return `the holder ${name} stores "${stored}", so it has lost the confirmed "${confirmed}"`
}

function decideView(before: Ledger, adoption: Adoption, processes: Processes): Ledger {
  const { old, view, reported } = adoption
  if (view.id in before.parents) return before
  const parent = old?.id ?? ''
  const { holders, emptiedIn } = view.slots[0]
  forbid(holders.length === 0, `view ${view.id} has given up every copy of the slot`)
  const isEvicted = (name: string): boolean => !view.voters.some((one) => one.name === name)
  const hasMajority = !old || (before.byMajority.includes(parent) && !maySplit(old, isEvicted))
  const ledger = {
    ...before,
    byMajority: hasMajority ? [...before.byMajority, view.id] : before.byMajority,
    isUncertain: before.isUncertain || reported.includes('uncertain'),
  }
  const parents = { ...ledger.parents, [view.id]: parent }
  if (Object.values(ledger.parents).includes(parent)) {
    checkSplit(ledger, adoption, processes)
    // Without a report, the new branch must have every confirmed write.
    if (old === undefined || ledger.isUncertain) return { ...ledger, parents, hasSplit: true }
  }
  if (emptiedIn !== view.number) return { ...ledger, parents, holders }
  const survivor = (old as View).slots[0].holders.find((name) => !processes.ended.includes(name))
  forbid(
    survivor !== undefined && !ledger.hasSplit,
    `the slot restarted empty while its holder ${survivor} was running`,
  )
  return { ...ledger, parents, holders, confirmed: '', erased: ledger.started, calls: [] }
}

/** @throws Error unless the guarantees permit a second successor of a view */
function checkSplit(ledger: Ledger, { old, view }: Adoption, processes: Processes): void {
  const { ended, starts, pastCuts, isConcealed, isOverdue } = processes
  const hasEnded = (name: string): boolean => ended.includes(name)
  const twice = `two different views were decided as view ${view.number}`
  if (old !== undefined && isOverdue) return
  forbid(old ? !maySplit(old, hasEnded) : starts < MIN_MEMBERS, twice)
  const witness = Object.keys(ledger.views).find((name) => {
    return !hasEnded(name) && descends(ledger, ledger.views[name], old?.id ?? '')
  })
  const isHidden = old ? isConcealed : pastCuts.length > 0
  forbid(witness !== undefined && !isHidden, `${twice}, although ${witness} could have been asked`)
}

function descends({ parents }: Ledger, id: string, ancestor: string): boolean {
  let parent = parents[id]
  while (parent && parent !== ancestor) parent = parents[parent]
  return parent === ancestor
}
