import type { BalanceMessage, Refusal } from '../rings/balance/index.js'

/** The position of each reason is its number on the wire. */
const REFUSALS: readonly Refusal[] = ['unknown', 'memory', 'keys', 'overload', 'trial', 'failures']
/** Baselines are sent as integers, which need fewer bytes than floats. */
const HUNDREDTHS = 100
const MAX_WORK = 2 ** 28 - 1

/** The balancing messages in a `RingPacket`, as the generated decoder returns them. */
export interface WireBalance {
  readonly load?: {
    readonly load: number
    readonly isCost: boolean
    readonly acceptsSlots: boolean
    readonly hotSlots: number[]
    readonly pinsVersion: number
    readonly refusal: number
    readonly damping: number
  }
  readonly poll?: { readonly hashes: number[] }
  readonly polled?: boolean
  readonly pins?: {
    readonly member: string
    readonly balanceId: number
    readonly index: number
    readonly version: number
    readonly slots: number[]
    readonly ranks: number[]
  }
  readonly offer?: {
    readonly slots: number[]
    readonly loads: number[]
    readonly limit: number
    readonly trade: number
    readonly isCost: boolean
    readonly work: number[]
    readonly failureRatios: number[]
    readonly drop?:
      | { readonly work: number; readonly failures: number; readonly seconds: number }
      | undefined
  }
  readonly verdict?: { readonly slot: number; readonly hasRecovered: boolean }
}

export function toWireBalance(message: BalanceMessage): WireBalance {
  switch (message.kind) {
    case 'load': {
      const { load, isCost, damping = 0, hotSlot, pinsVersion } = message
      const acceptsSlots = message.refusal === undefined
      const refusal = REFUSALS.indexOf(message.refusal ?? 'unknown')
      const hotSlots = hotSlot === undefined ? [] : [hotSlot]
      return { load: { load, isCost, acceptsSlots, hotSlots, pinsVersion, refusal, damping } }
    }
    case 'poll':
      return { poll: { hashes: [...message.hashes] } }
    case 'polled':
      return { polled: true }
    case 'pins': {
      const { member, balanceId, index, version, pins } = message
      const [slots, ranks] = [pins.map(({ slot }) => slot), pins.map(({ rank }) => rank)]
      return { pins: { member, balanceId, index, version, slots, ranks } }
    }
    case 'offer': {
      const { slots, limit, trade, isCost, drop } = message
      const loads = slots.map(({ load }) => load)
      const baselines = slots.flatMap(({ baseline }) => baseline ?? [])
      const work = baselines.map((one) =>
        Math.min(MAX_WORK, Math.floor(HUNDREDTHS * one.workPerSecond)),
      )
      const failureRatios = baselines.map((one) => Math.round(HUNDREDTHS * one.failureRatio))
      const terms = { limit, trade, isCost, work, failureRatios, drop }
      return { offer: { slots: slots.map(({ slot }) => slot), loads, ...terms } }
    }
    case 'verdict':
      return { verdict: { slot: message.slot, hasRecovered: message.hasRecovered } }
  }
}

/** Returns undefined if the packet has no such message, or if two parallel lists differ in length. */
export function fromWireBalance(wire: WireBalance): BalanceMessage | undefined {
  const { poll, polled, pins, offer, verdict } = wire
  if (wire.load) {
    const { load, isCost, acceptsSlots, hotSlots, pinsVersion, damping } = wire.load
    const refusal = acceptsSlots ? undefined : (REFUSALS[wire.load.refusal] ?? 'unknown')
    const optional = { ...(refusal && { refusal }), ...(damping > 0 && { damping }) }
    return { kind: 'load', load, isCost, hotSlot: hotSlots[0], pinsVersion, ...optional }
  }
  if (poll) return { kind: 'poll', hashes: poll.hashes }
  if (pins && pins.slots.length === pins.ranks.length) {
    const { member, balanceId, index, version, slots, ranks } = pins
    const listed = slots.map((slot, at) => ({ slot, rank: ranks[at] }))
    return { kind: 'pins', member, balanceId, index, version, pins: listed }
  }
  if (offer) return fromWireOffer(offer)
  if (verdict) return { kind: 'verdict', slot: verdict.slot, hasRecovered: verdict.hasRecovered }
  return polled ? { kind: 'polled' } : undefined
}

function fromWireOffer(offer: NonNullable<WireBalance['offer']>): BalanceMessage | undefined {
  const { loads, limit, trade, isCost, work, failureRatios } = offer
  const count = offer.slots.length
  const hasBaselines = work.length === count && failureRatios.length === count
  if (loads.length !== count || (!hasBaselines && work.length + failureRatios.length > 0))
    return undefined
  const slots = offer.slots.map((slot, at) => {
    if (!hasBaselines) return { slot, load: loads[at] }
    const baseline = {
      workPerSecond: work[at] / HUNDREDTHS,
      failureRatio: failureRatios[at] / HUNDREDTHS,
    }
    return { slot, load: loads[at], baseline }
  })
  const drop = offer.drop && {
    work: offer.drop.work,
    failures: offer.drop.failures,
    seconds: offer.drop.seconds,
  }
  return { kind: 'offer', slots, limit, trade, isCost, ...(drop && { drop }) }
}
