import { MAX_OFFERED_SLOTS, type Offer, type SlotLoad } from './messages.js'

/** A sender stops at this multiple of its fair share, and a receiver normally accepts up to it. */
export const GOAL = 1.04
/** How far a sender may fall below its goal by giving away a large slot, as a fraction of its fair share. */
const OVERSHOOT = 0.08

export interface Capacity {
  readonly id: string
  readonly load: number
  readonly weight: number
}

export interface OfferInputs {
  readonly sender: Capacity
  /** The sender's slots that have load, heaviest first. */
  readonly slots: readonly SlotLoad[]
  /** Slots with a higher value move later, because their move costs more. */
  readonly reluctanceOf: (slot: number) => number
  /** See `Reading.floor`. */
  readonly floor: number
  /** The ring's load per unit of weight. */
  readonly mean: number
  /** The members that are willing to receive slots. */
  readonly candidates: readonly Capacity[]
  /** The smallest improvement that justifies a move, as a fraction of the sender's load. */
  readonly minGain: number
  /** An unsigned random integer. */
  readonly random: number
}

export interface PlannedOffer extends Omit<Offer, 'isCost'> {
  readonly to: string
}

export function sumOf(parts: readonly { readonly load: number }[]): number {
  return parts.reduce((sum, { load }) => sum + load, 0)
}

/** Chooses the slots that an overloaded member offers next, or returns undefined if no move helps. */
export function planOffer(inputs: OfferInputs): PlannedOffer | undefined {
  const { sender, slots, floor, mean, minGain, random } = inputs
  const roomOf = ({ load, weight }: Capacity): number => GOAL * mean * weight - load
  const receivers = inputs.candidates
    .filter(({ load, weight }) => load < mean * weight)
    .sort((one, other) => roomOf(other) - roomOf(one))
  if (receivers.length === 0) return undefined
  const [emptiest] = receivers
  const large = slots.filter(({ load }) => load > roomOf(emptiest))
  const small = slots.slice(large.length)
  const hasSmall = sumOf(small) >= minGain * sender.load
  if (sumOf(large) > GOAL * floor) {
    const split = separate(inputs, large, emptiest)
    if (split !== undefined) return split
    if (!hasSmall) return proposeTrade(inputs, large, receivers[random % receivers.length])
  }
  if (!hasSmall) return undefined
  // Senders choose at random, so that they do not all compete for one receiver.
  const roomy = receivers.filter((one) => 2 * roomOf(one) >= roomOf(emptiest))
  for (const receiver of [roomy[random % roomy.length], emptiest]) {
    const packed = pack(inputs, small, roomOf(receiver))
    if (packed.length > 0) return { to: receiver.id, slots: packed, limit: GOAL * mean, trade: 0 }
  }
  return undefined
}

/**
 * Offers one of several slots that are too large for every receiver. The receiver then exceeds the mean
 * but stays below the sender, and passes on smaller slots of its own.
 */
function separate(
  { sender, minGain, reluctanceOf }: OfferInputs,
  large: readonly SlotLoad[],
  receiver: Capacity,
): PlannedOffer | undefined {
  const limit = ((1 - minGain) * sender.load) / sender.weight
  const peakAfter = ({ load }: SlotLoad): number => {
    return Math.max((receiver.load + load) / receiver.weight, (sender.load - load) / sender.weight)
  }
  const helpful = large
    .filter((one) => peakAfter(one) <= limit)
    .sort((one, other) => peakAfter(one) - peakAfter(other))
  const [best] = cheapestFirst(helpful, reluctanceOf)
  return best && { to: receiver.id, slots: [best], limit, trade: 0 }
}

/** Offers the lightest of the large slots in exchange for smaller slots that make both members equal. */
function proposeTrade(
  { sender, minGain }: OfferInputs,
  large: readonly SlotLoad[],
  receiver: Capacity,
): PlannedOffer | undefined {
  const limit = ((1 - minGain) * sender.load) / sender.weight
  const level = (sender.load + receiver.load) / (sender.weight + receiver.weight)
  const slots = large.slice(-1)
  const trade = level * sender.weight - (sender.load - sumOf(slots))
  if (large.length < 2 || level > limit || trade <= 0) return undefined
  return { to: receiver.id, slots, limit, trade }
}

function pack(inputs: OfferInputs, slots: readonly SlotLoad[], room: number): SlotLoad[] {
  const { sender, floor, mean, minGain } = inputs
  const excess = sender.load - GOAL * floor
  const most = Math.min(room, excess + OVERSHOOT * mean * sender.weight)
  const packed = fill(cheapestFirst(slots, inputs.reluctanceOf), excess, most)
  if (packed.length > 0 || excess < minGain * sender.load) return packed
  return slots.slice(-1).filter(({ load }) => load <= room)
}

/** Sorts slots by the reluctance to move them, and otherwise keeps their order. */
export function cheapestFirst(
  slots: readonly SlotLoad[],
  reluctanceOf: OfferInputs['reluctanceOf'],
): SlotLoad[] {
  return slots.toSorted((one, other) => reluctanceOf(one.slot) - reluctanceOf(other.slot))
}

/** Chooses slots in the given order until their load reaches `enough`, and skips those that would exceed `most`. */
export function fill<T extends SlotLoad>(slots: readonly T[], enough: number, most: number): T[] {
  const chosen: T[] = []
  let total = 0
  for (const one of slots) {
    if (total >= enough || chosen.length === MAX_OFFERED_SLOTS) break
    if (total + one.load > most) continue
    chosen.push(one)
    total += one.load
  }
  return chosen
}
