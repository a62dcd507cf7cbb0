import type { Claim } from './claims.js'
import { NO_TERM, type Term } from './term.js'

/**
 * Names one run of a member: `id/incarnation`, with the incarnation that it started with. Voters use it
 * to tell a restarted member from the old one with the same id, which may still be running.
 */
export type RunId = string

/** Slots that are asked for under one term. */
export interface Want {
  readonly term: Term
  readonly slots: readonly number[]
}

/** The highest term that fits into 63 bits. */
const MAX_TERM: Term = 2n ** 63n - 1n

/**
 * Whether a message names only slots that there are, each once in a list, and terms that can be: `latest`
 * at most.
 */
export function isValidMessage(
  message: RingMessage,
  slots: number,
  latest: Term = MAX_TERM,
): boolean {
  const areSlots = (list: readonly number[]): boolean => {
    return list.every((slot) => slot < slots) && new Set(list).size === list.length
  }
  const isSane = (one: { readonly term: Term; readonly slots: readonly number[] }): boolean => {
    return one.term > NO_TERM && one.term <= latest && areSlots(one.slots)
  }
  if (message.kind === 'claims') return message.claims.every(isSane)
  if (message.kind === 'ask') return message.wants.every(isSane)
  if (message.kind === 'flip') return isSane(message)
  if (message.kind === 'grant' && message.seen > latest) return false
  if (message.kind === 'propose' || message.kind === 'vote') return message.ballot <= latest
  if (message.kind === 'voters') return message.seen <= latest && areVoters(message)
  return !('slots' in message) || areSlots(message.slots)
}

/** Whether these can be voters: some, each once, and others to come only while they change. */
function areVoters({ epoch, ids, next }: VotersUpdate): boolean {
  const isList = (list: readonly string[]): boolean => new Set(list).size === list.length
  return ids.length > 0 && next.length > 0 === (epoch % 2 === 1) && isList(ids) && isList(next)
}

/** The messages between members of a ring. They go in datagrams: each may be lost, or arrive twice. */
export type RingMessage =
  /** Tells which member owns what: news, or an answer to a digest. */
  | { readonly kind: 'claims'; readonly claims: readonly Claim[] }
  /**
   * Tells hashes over the claims that the sender knows: one for each part, or a single one over all. Hashes
   * of parts are answered with the claims that differ, and with a digest if `asks`; a single hash with a
   * digest of the parts, if it differs.
   */
  | {
      readonly kind: 'digest'
      /** Whether the sender knows of all claims that there are. */
      readonly informed: boolean
      /** Whether the sender wants a digest back. */
      readonly asks: boolean
      readonly parts: readonly number[]
      /** A hash of the voters that the sender knows: see `hashOfVoters`; 0: there are none. */
      readonly voters: number
      /** Participants that have said nothing to the sender for a while, as long as it is not informed. */
      readonly silent?: readonly string[]
      /** The time that the sender's terms go by, in seconds since 1970; left out by older versions. */
      readonly termSeconds?: number
    }
  /** Announces a hand-off to the receiver, which answers `ready` once it is prepared, or `refused`. */
  | {
      readonly kind: 'prepare'
      /** The number of the hand-off. */
      readonly move: number
      readonly slots: readonly number[]
      /** The lowest term that the slots can go under; left out by older versions, which know no `refused`. */
      readonly term?: Term
    }
  /** Says that the receiver of `prepare` is ready for the slots. */
  | { readonly kind: 'ready'; readonly move: number }
  /** Says that the receiver of `prepare` would refuse the term of the slots: they stay. */
  | { readonly kind: 'refused'; readonly move: number }
  /**
   * Makes the receiver the owner of the slots, under `term`. For `remainingMs` it may act on the sender's
   * lease, until voters grant its own.
   */
  | {
      readonly kind: 'flip'
      readonly move: number
      /** The `move` of `prepare`: its slots can go in several parts. */
      readonly prepared: number
      readonly slots: readonly number[]
      readonly term: Term
      /** How long the sender's lease would have lasted; Infinity where there are none. */
      readonly remainingMs: number
      /** The run that hands them off. */
      readonly giver: RunId
    }
  /** Confirms a `flip`. */
  | { readonly kind: 'taken'; readonly move: number }
  /** Asks a voter for leases on these slots, under these terms. */
  | {
      readonly kind: 'ask'
      readonly round: number
      readonly wants: readonly Want[]
      readonly asker: RunId
      /**
       * The run that handed the slots off to the asker; the asker's own if it had them and its lease has
       * ended; empty: none.
       */
      readonly giver: RunId
      /** A hash of the voters that the asker knows: see `hashOfVoters`. */
      readonly voters: number
    }
  /**
   * Grants the asker leases on these slots. `seen`: the highest term that it has promised on
   * the other slots.
   */
  | {
      readonly kind: 'grant'
      readonly round: number
      readonly slots: readonly number[]
      readonly seen: Term
    }
  /** Tells the voters in force. `asks`: whether the sender wants the receiver's in return. */
  | {
      readonly kind: 'voters'
      readonly epoch: number
      readonly ids: readonly string[]
      readonly next: readonly string[]
      readonly asks: boolean
      /** At least as high as each term that the sender knows. */
      readonly seen: Term
      /** Whether the sender will know them after a restart. */
      readonly isKept: boolean
    }
  /** Asks a voter to take part in a ballot; once `next` is named, to vote for it. */
  | {
      readonly kind: 'propose'
      readonly epoch: number
      readonly ballot: Term
      readonly next: readonly string[]
    }
  /** The answer of a voter to `propose`. */
  | {
      readonly kind: 'vote'
      readonly epoch: number
      /** The highest ballot that it has promised. */
      readonly ballot: Term
      /** The vote that it has cast last. */
      readonly accepted: Vote
      /** Whether it will know its vote after a restart; otherwise the vote does not count. */
      readonly isKept: boolean
    }

/** A vote for the voters that come next; a ballot of 0: there was none. */
export interface Vote {
  readonly ballot: Term
  readonly next: readonly string[]
}

export type Ask = Extract<RingMessage, { kind: 'ask' }>
export type Grant = Extract<RingMessage, { kind: 'grant' }>
export type VotersUpdate = Extract<RingMessage, { kind: 'voters' }>
export type Proposal = Extract<RingMessage, { kind: 'propose' }>
export type VoterVote = Extract<RingMessage, { kind: 'vote' }>
