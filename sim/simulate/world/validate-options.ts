import { inspect } from 'node:util'
import { type NamesOf, checkOptionNames, didYouMean } from '../../../lib/base/option-validation.js'
import type { NetworkOptions } from '../../network/network.js'
import type { Fault } from '../../plans/plan.js'
import { SimError } from '../../plans/sim-error.js'
import { FAULTS } from '../../scenarios/faults.js'
import type { Swarm } from '../../scenarios/swarm.js'

// Validates the fault and network options of `simulate`. Without validation, a misspelt name would
// silently disable a fault.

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

/**
 * Validates the `network` option.
 *
 * @throws SimError `USAGE` for an invalid value, or GyreError `BAD_OPTION` for an unknown name
 */
export function checkNetwork(network: NetworkOptions): void {
  checkOptionNames(NETWORK, network, 'network')
  checkRate('network.loss', network.loss ?? 0)
  for (const name of ['latency', 'siteLatency'] as const) {
    const latency: unknown = network[name]
    if (latency === undefined || (typeof latency === 'object' && latency !== null)) continue
    const sentence = `network.${name}: expected an object such as { kind: 'constant', ms: 20 }, got ${String(latency)}`
    throw new SimError('USAGE', sentence)
  }
}

/**
 * Validates the `swarm` option, and returns a copy without its undefined fields.
 *
 * @throws SimError `USAGE` for an invalid value, or GyreError `BAD_OPTION` for an unknown name
 */
export function checkedSwarm(swarm: Partial<Swarm>): Partial<Swarm> {
  checkOptionNames(SWARM, swarm as Swarm, 'swarm')
  swarm.kinds?.forEach(checkKind)
  return Object.fromEntries(Object.entries(swarm).filter(([, value]) => value !== undefined))
}

/**
 * Validates one fault for a simulation with `nodes` nodes, and returns the fault unchanged.
 *
 * @throws SimError `USAGE` for an invalid value, or GyreError `BAD_OPTION` for an unknown name
 */
export function checkFault(fault: Fault, nodes: number): Fault {
  checkOptionNames(FAULT, fault, 'faults')
  const { kind, atMs, forMs, from, to, groups } = fault
  checkKind(kind)
  for (const [name, ms] of Object.entries({ atMs, forMs: forMs ?? 0 })) {
    if (!(ms >= 0))
      throw new SimError(
        'USAGE',
        `${kind}: ${name}: expected a non-negative number of milliseconds, got ${inspect(ms)}`,
      )
  }
  const { about } = FAULTS[kind]
  // A `store` fault needs no list of nodes, because by default it affects every node.
  if (about !== 'links' && kind !== 'store' && fault[about] === undefined) {
    throw new SimError('USAGE', `${kind}: expected ${about}, such as ${EXAMPLES[about]}`)
  }
  for (const node of [fault.nodes, from, to, groups].flat(2)) {
    if (node !== undefined) checkNode(kind, node, nodes)
  }
  return fault
}

const EXAMPLES = { nodes: '[0]', groups: '[[0], [1, 2]]' } as const

/**
 * Throws a `USAGE` error unless `rate` is between 0 and 1. `what` names the option in the message.
 */
export function checkRate(what: string, rate: number): void {
  if (rate >= 0 && rate <= 1) return
  throw new SimError('USAGE', `${what}: expected a fraction from 0 to 1, got ${inspect(rate)}`)
}

/**
 * Throws a `USAGE` error unless `node` is a valid node index. `what` names the caller in the
 * message.
 */
export function checkNode(what: string, node: number, nodes: number): void {
  if (Number.isInteger(node) && node >= 0 && node < nodes) return
  throw new SimError(
    'USAGE',
    `${what}: expected a node index from 0 to ${nodes - 1}, got ${inspect(node)}`,
  )
}

function checkKind(kind: string): void {
  if (Object.hasOwn(FAULTS, kind)) return
  throw new SimError('USAGE', `unknown fault "${kind}"${didYouMean(kind, Object.keys(FAULTS))}`)
}
