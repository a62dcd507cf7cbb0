import { merged } from '../../../base/merged.js'
import {
  type Ballot,
  type Body,
  type Eviction,
  MAX_EVICTIONS,
  MAX_STALLS,
  type Message,
  namesIn,
  type View,
} from '../replication/index.js'
import {
  expect,
  finite,
  type FrameReader,
  FrameWriter,
  integer,
  list,
  optional,
  record,
  text,
} from './frame.js'
import type { MemoryNote } from './memory-board.js'
import { isName } from './replica-name.js'

/** A request or response between two replicas. Without a message, it only introduces its sender. */
export interface Envelope {
  readonly from: string
  /** The name of the replica for which `message` is intended. */
  readonly to?: string | undefined
  readonly message?: Message | undefined
  /** Whether no operation waits for the request, so that the receiver may serve other tables first. */
  readonly isIdle?: boolean | undefined
  /** The memory of the sender's process. Batches omit it. */
  readonly note?: MemoryNote | undefined
  /** Whether the sender had a weight above 0 when it opened the table. Omitted once it has a view. */
  readonly wasHost?: boolean | undefined
  /** A host of 0.8.0 never yields until every other host has sent this flag. */
  readonly keepsCopies?: boolean | undefined
}

/** Batches and their confirmations travel on links, and have their own codec. */
export function encodeEnvelope(envelope: Envelope): Uint8Array {
  const { from, to, message, isIdle, note } = envelope
  const wasHost = envelope.wasHost || undefined
  const keepsCopies = envelope.keepsCopies || undefined
  const writer = new FrameWriter()
  const memory = note && encodeNote(note)
  if (message === undefined) return writer.finish({ from, memory, wasHost, keepsCopies })
  const { viewId, viewNumber, body } = message
  const idle = isIdle || undefined
  return writer.finish({
    from,
    to,
    viewId,
    viewNumber,
    body: encodeBody(body),
    idle,
    memory,
    wasHost,
    keepsCopies,
  })
}

export function decodeEnvelope(reader: FrameReader): Envelope {
  const { from, to, viewId, viewNumber, body, idle, memory, wasHost, keepsCopies } = reader.header
  const sender = {
    from: name(from),
    ...(memory !== undefined && { note: decodeNote(memory) }),
    ...(wasHost === true && { wasHost }),
    ...(keepsCopies === true && { keepsCopies }),
  }
  if (body === undefined) return sender
  const message = {
    viewId: text(viewId),
    viewNumber: integer(viewNumber),
    body: decodeBody(record(body), reader),
  }
  return merged(sender, { to: text(to), message, ...(idle === true && { isIdle: true }) })
}

export function encodeNote(note: MemoryNote): number[] {
  return [note.number, note.storedBytes, note.limitBytes, note.reserveBytes, note.lastCopyBytes]
}

/** JSON represents an infinite limit as null. */
export function decodeNote(value: unknown): MemoryNote {
  const [number, stored, limit, reserve, lastCopies] = list(value)
  return {
    number: integer(number),
    storedBytes: integer(stored),
    limitBytes: limit === null ? Infinity : integer(limit),
    reserveBytes: integer(reserve),
    lastCopyBytes: integer(lastCopies),
  }
}

function encodeBody(body: Body): object {
  if ('view' in body) return { ...body, view: encodeView(body.view) }
  if (body.type !== 'promise' || body.accepted === undefined) return body
  return { ...body, accepted: { ...body.accepted, view: encodeView(body.accepted.view) } }
}

function decodeBody(body: Record<string, unknown>, reader: FrameReader): Body {
  const { type } = body
  switch (type) {
    case 'report': {
      const slots = (value: unknown): number[] => list(value).map((slot) => reader.slot(slot))
      const copied = slots(body.copied)
      const stalled = optional(body.stalled, (value) => list(value).map(name))
      const [dropped, blocked] = [optional(body.dropped, slots), optional(body.blocked, slots)]
      const sizes = optional(body.sizes, (value) => list(value).map((bytes) => integer(bytes)))
      const room = { ...(blocked && { blocked }), ...(sizes && { sizes }) }
      return { type, copied, ...(stalled && { stalled }), ...(dropped && { dropped }), ...room }
    }
    case 'outdated':
      return { type }
    case 'view':
      return { type, view: decodeView(body.view, reader) }
    case 'accept':
      return { type, ballot: decodeBallot(body.ballot), view: decodeView(body.view, reader) }
    case 'promise': {
      const accepted = optional(body.accepted, (value) => {
        const { ballot, view } = record(value)
        return { ballot: decodeBallot(ballot), view: decodeView(view, reader) }
      })
      return { type, ballot: decodeBallot(body.ballot), accepted }
    }
    default:
      expect(type === 'prepare' || type === 'accepted' || type === 'rejected')
      return { type, ballot: decodeBallot(body.ballot) }
  }
}

function decodeBallot(value: unknown): Ballot {
  const { round, proposer } = record(value)
  return { round: integer(round), proposer: name(proposer) }
}

/** Slots refer to assignments by index, and assignments to names, which keeps a view small. */
function encodeView(view: View): object {
  const names = [...namesIn(view)]
  const distinct = [...new Set(view.slots)]
  const [nameIndex, assignmentIndex] = [indexIn(names), indexIn(distinct)]
  const assignments = distinct.map(({ holders, learners, changedIn, emptiedIn }) => {
    return [holders.map(nameIndex), learners.map(nameIndex), changedIn, emptiedIn]
  })
  return { ...view, names, assignments, slots: view.slots.map(assignmentIndex) }
}

function indexIn<T>(items: readonly T[]): (item: T) => number | undefined {
  const indexes = new Map(items.map((item, index) => [item, index]))
  return (item) => indexes.get(item)
}

function decodeView(value: unknown, reader: FrameReader): View {
  const view = record(value)
  const history = record(view.history)
  const number = integer(view.number)
  const names = list(view.names).map(name)
  const nameAt = (index: unknown): string => names[integer(index, names.length - 1)]
  const voters = list(view.voters).map((voter) => {
    return { name: name(record(voter).name), addedIn: integer(record(voter).addedIn, number) }
  })
  const evictions = list(view.evictions, MAX_EVICTIONS).map((one) => decodeEviction(one, number))
  const stalls = optional(view.stalls, (all) => {
    return list(all, MAX_STALLS).map((one) => {
      return { primary: name(record(one).primary), follower: name(record(one).follower) }
    })
  })
  const crowded = optional(view.crowded, (all) => list(all).map(name))
  const assignments = list(view.assignments).map((fields) => {
    const [holders, learners, changedIn, emptiedIn] = list(fields)
    expect(list(holders).length > 0)
    return {
      holders: list(holders).map(nameAt),
      learners: list(learners).map(nameAt),
      changedIn: integer(changedIn, number),
      emptiedIn: integer(emptiedIn, number),
    }
  })
  expect(voters.length > 0)
  return {
    id: text(view.id),
    history: { startedAt: finite(history.startedAt), founder: name(history.founder) },
    number,
    voters,
    evictions,
    ...(stalls && { stalls }),
    ...(crowded && { crowded }),
    slots: reader.perSlot(view.slots).map((at) => assignments[integer(at, assignments.length - 1)]),
  }
}

function decodeEviction(value: unknown, viewNumber: number): Eviction {
  const { name: evicted, removedIn, byMinority } = record(value)
  expect(byMinority === undefined || byMinority === true)
  const eviction = { name: name(evicted), removedIn: integer(removedIn, viewNumber) }
  return byMinority ? { ...eviction, byMinority } : eviction
}

function name(value: unknown): string {
  expect(isName(text(value)))
  return value as string
}
