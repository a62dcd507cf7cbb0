import type { WorkTally } from './work-tally.js'

/** A member's pins are divided into pages by slot number, so that each page fits into a datagram. */
export const PAGES = 4
export const MAX_PINS_PER_PAGE = 128
/** A rank needs at most three bytes on the wire. */
export const MAX_RANK: number = 2 ** 21 - 1
export const MAX_OFFERED_SLOTS = 100
/** The limit of an offer that the receiver accepts whatever its load. */
export const NO_LIMIT: number = Number.MAX_SAFE_INTEGER
/** The number of hashes by which two members compare their pins. */
export const BUCKETS = 64
/** The limit leaves room to outnumber any version that another member reports. */
const MAX_VERSION = 2 ** 31

/** Overrides the placement of one slot in favour of the member that publishes the pin. */
export interface Pin {
  readonly slot: number
  /** Of two pins of a slot, the higher rank wins, and then the higher member id. */
  readonly rank: number
}

export interface PinPage {
  readonly member: string
  /** See `Participant.balanceId`. A page is valid only while its member announces this id. */
  readonly balanceId: number
  readonly index: number
  readonly version: number
  readonly pins: readonly Pin[]
}

/** Why a member accepts no slots. See `RingShare.refusesSlots`. */
export type Refusal = 'memory' | 'keys' | 'overload' | 'trial' | 'failures' | 'unknown'

/** What a member publishes about its load. */
export interface LoadFigure {
  /** The calls per second, or the reported cost per second, of the slots that are placed on the member. */
  readonly load: number
  readonly isCost: boolean
  readonly refusal?: Refusal | undefined
  /** See `MoveDamper.level`. */
  readonly damping?: number | undefined
  /** The slot that exceeds the member's fair share by itself, if there is one. */
  readonly hotSlot: number | undefined
}

export interface SlotLoad {
  readonly slot: number
  readonly load: number
}

/** What a slot has achieved on the member that offers it. */
export interface Baseline {
  /** A cautious estimate of `WorkTally.work` per second. */
  readonly workPerSecond: number
  readonly failureRatio: number
}

export interface OfferedSlot extends SlotLoad {
  readonly baseline?: Baseline | undefined
}

export interface Offer {
  readonly slots: readonly OfferedSlot[]
  /** The load per unit of weight that the receiver must not exceed. */
  readonly limit: number
  /** The load that the sender takes in exchange, if the receiver would otherwise exceed the limit. */
  readonly trade: number
  readonly isCost: boolean
  /** What the slots have achieved on the sender, if it gives them back because their work has dropped. */
  readonly drop?: WorkTally | undefined
}

/** The response to an offer with a `drop`. */
export interface Verdict {
  /** The first slot of the offer. */
  readonly slot: number
  readonly hasRecovered: boolean
}

/** The messages of load balancing. They are sent as datagrams, so any may be lost or duplicated. */
export type BalanceMessage =
  /** `pinsVersion` is the sum of the versions of the sender's pages, which reveals a missed page. */
  | ({ readonly kind: 'load'; readonly pinsVersion: number } & LoadFigure)
  /** Requests the pages of all buckets whose hash differs. */
  | { readonly kind: 'poll'; readonly hashes: readonly number[] }
  /** Ends the response to a poll. */
  | { readonly kind: 'polled' }
  | ({ readonly kind: 'pins' } & PinPage)
  /** An offer has no response. The receiver publishes a pin for each slot that it accepts. */
  | ({ readonly kind: 'offer' } & Offer)
  | ({ readonly kind: 'verdict' } & Verdict)

const KINDS: ReadonlySet<string> = new Set(['load', 'poll', 'polled', 'pins', 'offer', 'verdict'])

export function isBalanceMessage(message: { readonly kind: string }): message is BalanceMessage {
  return KINDS.has(message.kind)
}

/** Validates a message from the network for a ring with `slots` slots. */
export function isValidMessage(message: BalanceMessage, slots: number): boolean {
  const areSlots = (list: readonly { readonly slot: number }[], max: number): boolean => {
    const distinct = new Set(list.map(({ slot }) => slot))
    return list.length <= max && distinct.size === list.length && Math.max(...distinct) < slots
  }
  switch (message.kind) {
    case 'load':
      return isLoad(message.load) && (message.hotSlot ?? 0) < slots
    case 'poll':
      return message.hashes.length === BUCKETS
    case 'polled':
      return true
    case 'verdict':
      return message.slot < slots
    case 'pins': {
      const { index, version, pins } = message
      const belongs = ({ slot, rank }: Pin): boolean => slot % PAGES === index && rank <= MAX_RANK
      const isPage = index < PAGES && version <= MAX_VERSION
      return isPage && areSlots(pins, MAX_PINS_PER_PAGE) && pins.every(belongs)
    }
    case 'offer': {
      const hasLoads = [
        message.limit,
        message.trade,
        ...Object.values(message.drop ?? {}),
        ...message.slots.map(({ load }) => load),
      ].every(isLoad)
      const isComplete = message.drop === undefined || message.slots.length > 0
      return hasLoads && isComplete && areSlots(message.slots, MAX_OFFERED_SLOTS)
    }
  }
}

function isLoad(value: number): boolean {
  return value >= 0 && value < Infinity
}
