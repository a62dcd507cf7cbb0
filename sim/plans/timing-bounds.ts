// The formulas of docs/reference/guarantees.md#timing. All times are in milliseconds.
import { protocolOptions, type ProtocolOptions } from '../../lib/core/index.js'
import { SITE_LATENCY, type Latency } from '../network/latency.js'
import type { Plan } from './plan.js'
import type { RingPlan } from './ring-plan.js'

/** The properties of a deployment on which the timing guarantees depend. */
export interface Conditions {
  readonly protocol: ProtocolOptions
  readonly members: number
  /** The longest one-way delay between two members. */
  readonly oneWayMs: number
  /** The longest time by which a timer fires late. */
  readonly lateMs: number
}

/** The way in which a member dies: only its process exits, or its host is lost too. */
export type Death = 'kill' | 'crash'

/** From this size, a death has three witnesses even without the victim and one slow peer. */
const MIN_MEMBERS_WITHOUT_SLOW_PEER = 5
/** The round trip to the simulated lease store. */
const STORE_ROUND_TRIP_MS = 2

/** Returns the conditions of a plan. Each `delay` fault is taken to describe the same slow peer. */
export function conditionsOf(plan: Plan): Conditions {
  const { latency = SITE_LATENCY, siteLatency = latency } = plan.network
  const mostMs = (kind: string): number => {
    const faults = plan.faults.filter((fault) => fault.kind === kind)
    return Math.max(0, ...faults.map((fault) => Number(fault.with?.ms)))
  }
  return {
    protocol: protocolOptions(plan.profile, plan.protocol),
    members: plan.nodes,
    oneWayMs: Math.max(longestMs(latency), longestMs(siteLatency)) + mostMs('delay'),
    lateMs: mostMs('jitter'),
  }
}

/** Returns the conditions for the members other than the slow peer. */
export function conditionsWithoutSlowPeer(plan: Plan): Conditions {
  if (plan.nodes < MIN_MEMBERS_WITHOUT_SLOW_PEER) return conditionsOf(plan)
  return conditionsOf({ ...plan, faults: plan.faults.filter(({ kind }) => kind !== 'delay') })
}

function longestMs(latency: Latency): number {
  if (latency.kind === 'constant') return latency.ms
  return latency.kind === 'uniform' ? latency.maxMs : Infinity
}

/** Returns the time within which a death is detected by every member. */
export function detectionMs(death: Death, conditions: Conditions): number {
  return death === 'kill' ? killDetectionMs(conditions) : hostDetectionMs(conditions)
}

function killDetectionMs(conditions: Conditions): number {
  const { protocol, members, oneWayMs, lateMs } = conditions
  const roundTripMs = 2 * oneWayMs
  // The FIN arrives, a new connection is refused, and the UDP ack fails to arrive.
  const ackMs = Math.max((slowdownOf(conditions) * protocol.probeTimeoutMs) / 15, roundTripMs / 8)
  const witnessMs = oneWayMs + roundTripMs + ackMs + 2 * lateMs
  const evidenceMs = protocol.evidenceMult * protocol.gossipIntervalMs * (members < 3 ? 3 : 1)
  return witnessMs + spreadMs(conditions) + Math.max(evidenceMs, 1.25 * roundTripMs) + lateMs
}

function hostDetectionMs(conditions: Conditions): number {
  const { protocol, members, oneWayMs, lateMs } = conditions
  const { periodMs, probeTimeoutMs, relayBudgetMs, suspicionMult } = protocol
  const roundTripMs = 2 * oneWayMs
  const slowdown = slowdownOf(conditions)
  // A member can sit out one period of the pairing, and is probed in the first half of the next.
  const waitMs = 2.5 * slowdown * periodMs + oneWayMs + lateMs
  const probeMs = slowdown * (probeTimeoutMs + relayBudgetMs) + 4 * roundTripMs + 2 * lateMs
  const suspicionMs = suspicionMult * Math.max(1, Math.log10(members)) * periodMs
  return waitMs + probeMs + spreadMs(conditions) + Math.max(suspicionMs, 4 * roundTripMs) + lateMs
}

/** Late timers raise the local health score, which stretches the probe period and the timeouts. */
function slowdownOf({ protocol, lateMs }: Conditions): number {
  return 10 * lateMs > protocol.probeTimeoutMs ? 2 : 1
}

/** Each hop of gossip multiplies the informed members, and may wait for the rate limit. */
function spreadMs({ protocol, members, oneWayMs, lateMs }: Conditions): number {
  const hops = Math.ceil(Math.log(members) / Math.log(protocol.fanout + 1))
  return hops * (protocol.gossipIntervalMs / 2 + oneWayMs + lateMs)
}

/** Returns the time after a death within which each of the victim's slots has a new owner. */
export function failoverMs(death: Death, conditions: Conditions, ring: RingPlan): number {
  const detectedMs = detectionMs(death, conditions)
  if (ring.mode === 'available') return detectedMs
  const { protocol, lateMs } = conditions
  const { takeAfterMs } = ring
  const roundTripMs = leaseRoundTripMs(conditions, ring)
  // The heir retries every 30 ms for the last part of `takeAfterMs`, which it counts from the
  // verdict. A lease that expires before that window is requested at the pace of renewals.
  const windowMs = Math.min(1_200, takeAfterMs / 2)
  const retryMs = Math.max(30, Math.min(renewalMs(conditions, ring), detectedMs - windowMs))
  const expiredMs = takeAfterMs + roundTripMs / 2 + retryMs
  return Math.max(detectedMs + protocol.gossipIntervalMs, expiredMs) + lateMs + roundTripMs
}

/** Returns true if a healthy owner keeps its slots for as long as it can reach a quorum. */
export function keepsSlots(conditions: Conditions, ring: RingPlan): boolean {
  const neededMs = renewalMs(conditions, ring) + conditions.lateMs
  return neededMs + leaseRoundTripMs(conditions, ring) < ring.stopAfterMs
}

/** A renewal is due five times per lease, and is sent at the next gossip interval. */
export function renewalMs({ protocol }: Conditions, { stopAfterMs }: RingPlan): number {
  return stopAfterMs / 5 + protocol.gossipIntervalMs
}

function leaseRoundTripMs({ oneWayMs }: Conditions, { mode }: RingPlan): number {
  return { available: 0, majority: 2 * oneWayMs, lease: STORE_ROUND_TRIP_MS }[mode]
}
