// The formulas of the timing guarantees in docs/internals/protocol.md. All times are in milliseconds.
import { protocolOptions, type EngineOptions } from '../../lib/membership/core/index.js'
import { SITE_LATENCY, type Latency } from '../network/latency.js'
import { DEFAULT_DELAY_MS, type Plan } from './plan.js'
import type { RingPlan } from './ring-plan.js'

/** The properties of a deployment on which the timing guarantees depend. */
export interface Conditions {
  readonly protocol: EngineOptions
  readonly members: number
  /** The longest one-way delay between two members. */
  readonly oneWayMs: number
  /** The same, but for a slow peer if `oneWayMs` leaves that peer out. */
  readonly slowestMs: number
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
    return Math.max(0, ...faults.map((fault) => Number(fault.with?.ms ?? DEFAULT_DELAY_MS)))
  }
  const oneWayMs = Math.max(longestMs(latency), longestMs(siteLatency)) + mostMs('delay')
  return {
    protocol: protocolOptions(plan.profile, plan.protocol),
    members: plan.nodes,
    oneWayMs,
    slowestMs: oneWayMs,
    lateMs: mostMs('jitter'),
  }
}

/** Returns the conditions for the members other than the slow peer. */
export function conditionsWithoutSlowPeer(plan: Plan): Conditions {
  const conditions = conditionsOf(plan)
  if (plan.nodes < MIN_MEMBERS_WITHOUT_SLOW_PEER) return conditions
  const faults = plan.faults.filter(({ kind }) => kind !== 'delay')
  return { ...conditions, oneWayMs: conditionsOf({ ...plan, faults }).oneWayMs }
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
  // The FIN arrives, a probe in flight finishes, a new connection is refused, and no ack arrives.
  const ackMs = Math.max((slowdownOf(conditions) * protocol.probeTimeoutMs) / 15, roundTripMs / 8)
  const witnessMs = oneWayMs + 2 * roundTripMs + ackMs + 2 * lateMs
  const evidenceMs = protocol.evidenceMult * protocol.gossipIntervalMs * (members < 3 ? 3 : 1)
  // If a slow peer is one of the three witnesses, a relay replaces it after its own TCP ping.
  const hasSlowPeer = conditions.slowestMs > oneWayMs
  const relayMs = hasSlowPeer ? ackMs + Math.max(protocol.relayBudgetMs, 2.5 * roundTripMs) : 0
  const suspicionMs = Math.max(evidenceMs, 1.25 * roundTripMs, relayMs)
  return witnessMs + spreadMs(conditions) + suspicionMs + lateMs
}

function hostDetectionMs(conditions: Conditions): number {
  const { protocol, members, oneWayMs, lateMs } = conditions
  const { periodMs, probeTimeoutMs, relayBudgetMs, suspicionMult } = protocol
  const roundTripMs = 2 * oneWayMs
  const slowdown = slowdownOf(conditions)
  // A member can sit out one period, and its probe can move from the start of a period to the end.
  const pairingMs = 3 * slowdown * periodMs + oneWayMs + lateMs
  // A slow peer can miss its own turn, and can keep another member waiting for its ack.
  const { slowestMs } = conditions
  const waitMs = pairingMs + (slowestMs > oneWayMs ? periodMs + 2 * slowestMs : 0)
  const directMs = Math.max(slowdown * probeTimeoutMs, 1.5 * roundTripMs) + lateMs
  // The slow peer can be one of the relays.
  const indirectMs = Math.max(slowdown * relayBudgetMs, 5 * slowestMs) + lateMs
  const probeMs = directMs + indirectMs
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
  // A handoff starts a new term, which discards a renewal that is in flight.
  return neededMs + 2 * leaseRoundTripMs(conditions, ring) < ring.stopAfterMs
}

/** A renewal is due five times per lease, and is sent at the next gossip interval. */
export function renewalMs({ protocol }: Conditions, { stopAfterMs }: RingPlan): number {
  return stopAfterMs / 5 + protocol.gossipIntervalMs
}

function leaseRoundTripMs({ oneWayMs }: Conditions, { mode }: RingPlan): number {
  return { available: 0, majority: 2 * oneWayMs, lease: STORE_ROUND_TRIP_MS }[mode]
}
