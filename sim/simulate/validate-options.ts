import { type NamesOf, checkOptionNames, didYouMean } from '../../lib/base/option-validation.js'
import type { NetworkOptions } from '../network/network.js'
import type { Fault } from '../plans/plan.js'
import { SimError } from '../plans/sim-error.js'
import { FAULTS } from '../scenarios/faults.js'
import type { Swarm } from '../scenarios/swarm.js'

// What users say of faults and of the network: a misspelt word would leave out a fault in silence.

const NETWORK: NamesOf<NetworkOptions> = {
  latency: true,
  loss: true,
  lossUntilMs: true,
  sites: true,
  siteLatency: true,
  asymmetry: true,
}
const SWARM: NamesOf<Swarm> = {
  faults: true,
  kinds: true,
  fromMs: true,
  untilMs: true,
  forMs: true,
}
const FAULT: NamesOf<Fault> = {
  kind: true,
  atMs: true,
  forMs: true,
  untilSettled: true,
  nodes: true,
  from: true,
  to: true,
  groups: true,
  with: true,
}

/** @throws SimError `USAGE`, GyreError `BAD_OPTION` */
export function checkNetwork(network: NetworkOptions): void {
  checkOptionNames(NETWORK, network, 'network')
  checkRate('network.loss', network.loss ?? 0)
  for (const name of ['latency', 'siteLatency'] as const) {
    const latency: unknown = network[name]
    if (latency === undefined || (typeof latency === 'object' && latency !== null)) continue
    const sentence = `network.${name}: expected such as { kind: 'constant', ms: 20 }, got ${String(latency)}`
    throw new SimError('USAGE', sentence)
  }
}

/** Those of the options that are set. @throws SimError `USAGE`, GyreError `BAD_OPTION` */
export function checkedSwarm(swarm: Partial<Swarm>): Partial<Swarm> {
  checkOptionNames(SWARM, swarm as Swarm, 'swarm')
  swarm.kinds?.forEach(checkKind)
  return Object.fromEntries(Object.entries(swarm).filter(([, value]) => value !== undefined))
}

/** `nodes`: how many there are. @throws SimError `USAGE`, GyreError `BAD_OPTION` */
export function checkFault(fault: Fault, nodes: number): Fault {
  checkOptionNames(FAULT, fault, 'faults')
  const { kind, atMs, forMs, from, to, groups } = fault
  checkKind(kind)
  for (const [name, ms] of Object.entries({ atMs, forMs: forMs ?? 0 })) {
    if (!(ms >= 0)) throw new SimError('USAGE', `${kind}: ${name}: expected a time, got ${ms}`)
  }
  const { about } = FAULTS[kind]
  // The store of leases is one thing, which all can lose at once.
  if (about !== 'links' && kind !== 'store' && fault[about] === undefined) {
    throw new SimError('USAGE', `${kind}: expected ${about}, such as ${EXAMPLES[about]}`)
  }
  for (const node of [fault.nodes, from, to, groups].flat(2)) {
    if (node !== undefined) checkNode(kind, node, nodes)
  }
  return fault
}

const EXAMPLES = { nodes: '[0]', groups: '[[0], [1, 2]]' } as const

/** @throws SimError `USAGE` if it is no part of all packets, 0…1 */
export function checkRate(what: string, rate: number): void {
  if (rate >= 0 && rate <= 1) return
  throw new SimError('USAGE', `${what}: expected a part in 0…1, got ${rate}`)
}

/** @throws SimError `USAGE` if there is no such node */
export function checkNode(what: string, node: number, nodes: number): void {
  if (Number.isInteger(node) && node >= 0 && node < nodes) return
  throw new SimError('USAGE', `${what}: expected a node in 0…${nodes - 1}, got ${node}`)
}

function checkKind(kind: string): void {
  if (Object.hasOwn(FAULTS, kind)) return
  throw new SimError('USAGE', `unknown fault '${kind}'${didYouMean(kind, Object.keys(FAULTS))}`)
}
