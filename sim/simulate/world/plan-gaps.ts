// Finds the options of a simulation that the simulator cannot follow completely. They cause warnings
// rather than errors, because tests that contain them pass.
import { inspect } from 'node:util'
import { latencyUs } from '../../network/latency.js'
import type { NetworkOptions } from '../../network/network.js'
import type { Fault } from '../../plans/plan.js'
import type { Argument } from '../../scenarios/fault-spec.js'
import { FAULTS } from '../../scenarios/faults.js'
import { bridgeCuts } from '../faults/bridge-cuts.js'
import type { DescribedFault } from '../faults/injected-faults.js'
import { INCIDENTS } from './service-mix.js'
import { DEFAULT_SWARM, DURATION_MS, type SimulateOptions } from './simulate-options.js'
import type { Gap } from './usage-warnings.js'

/** A fault that is planned for longer than a day is meant to last until all faults end. */
export const ENDLESS_MS = 86_400_000
/** A fault with `untilSettled` lasts this long, because only a scenario can tell when views settle. */
export const SETTLED_MS = 30_000

const ignored = (message: string): Gap => ({ code: 'GYRE_IGNORED_OPTION', message })

export function labelOf({ kind, atMs }: DescribedFault): string {
  return `the fault "${kind}" at ${atMs} ms`
}

export function cutOff(what: string, durationMs: number): Gap {
  const message = `${what}, but all faults end at ${durationMs} ms; increase durationMs`
  return { code: 'GYRE_FAULT_CUT_OFF', message }
}

/** Whether a duration needs more time than is left. */
export function exceeds(forMs: number | undefined, leftMs: number): boolean {
  return forMs !== undefined && forMs > leftMs && forMs <= ENDLESS_MS
}

/** `options.faults` must contain only valid faults that a user has written. */
export function* planGaps(options: SimulateOptions): Generator<Gap> {
  const { nodes, seed = 1, faults = [], durationMs = DURATION_MS, checks, slotChecks } = options
  for (const fault of faults) {
    const { kind, atMs, forMs } = fault
    if (atMs > durationMs) yield cutOff(`the fault "${kind}" is planned for ${atMs} ms`, durationMs)
    else if (FAULTS[kind].lasts && exceeds(forMs, durationMs - atMs))
      yield cutOff(`${labelOf(fault)} is planned to last ${forMs} ms`, durationMs)
    yield* targetGaps(fault, nodes)
    for (const problem of ignoredFields(fault)) yield ignored(`${labelOf(fault)} ${problem}`)
  }
  yield* swarmGaps(options)
  yield* networkGaps(options.network ?? {})
  if (!Number.isInteger(Number(seed)))
    yield ignored(`the seed ${inspect(seed)} gives the run of another seed; pass an integer`)
  if (slotChecks === true && checks === false)
    yield ignored('slotChecks has no effect with checks: false; remove one of these options')
}

/** Finds a fault whose targets leave it nothing to affect. */
export function* targetGaps(fault: DescribedFault, total: number): Generator<Gap> {
  const problem = emptyTarget(fault, total)
  if (problem !== undefined)
    yield { code: 'GYRE_FAULT_SKIPPED', message: `${labelOf(fault)} has no effect; ${problem}` }
}

function emptyTarget(fault: DescribedFault, total: number): string | undefined {
  const { kind, nodes = [], groups = [] } = fault
  const empty = (['nodes', 'from', 'to'] as const).find((name) => fault[name]?.length === 0)
  if (empty !== undefined) return `list at least one node in "${empty}"`
  // A partition that omits a node has its own warning.
  if (kind === 'partition' && groups.some(({ length }) => length === total))
    return 'put the nodes in at least two groups'
  const needsNodes = kind === 'bridge' && nodes.length > 0 && bridgeCuts(nodes, total).length === 0
  return needsNodes ? 'use at least three nodes' : undefined
}

function* ignoredFields(fault: Fault): Generator<string> {
  const { kind, forMs, trigger, untilSettled } = fault
  const { about, lasts, takes } = FAULTS[kind]
  // The nodes of a triggered fault select the writer, and a `packet` fault counts all links.
  const used = about !== 'links' ? [about] : kind === 'packet' ? [] : ['from', 'to']
  for (const name of ['nodes', 'from', 'to', 'groups'] as const) {
    if (fault[name] === undefined || used.includes(name) || (name === 'nodes' && trigger)) continue
    const remedy = used.length > 0 ? `use "${used.join('" and "')}"` : 'remove that field'
    yield `ignores "${name}"; ${remedy}`
  }
  // The end of a deploy cancels its remaining replacements.
  if (forMs !== undefined && !lasts && kind !== 'deploy') {
    const name = ['down', 'back'].find((one) => one in takes)
    yield `ignores "forMs"; ${name ? `use with: { ${name}: ${forMs} }` : 'remove that field'}`
  }
  if (untilSettled) yield `treats "untilSettled" as ${SETTLED_MS} ms in a simulation; use "forMs"`
  for (const [name, value] of Object.entries(fault.with ?? {})) {
    if (value === undefined) continue
    const names = Object.keys(takes).join(', ')
    if (!Object.hasOwn(takes, name))
      yield `ignores "with.${name}"; ${names ? `use one of ${names}` : 'remove "with"'}`
    else if (!isValid(takes[name], value)) {
      const { unit } = takes[name]
      const expected = typeof unit === 'string' ? 'a number' : `one of ${unit.join(', ')}`
      yield `cannot apply "with.${name}"; expected ${expected}, got ${inspect(value)}`
    }
  }
}

function isValid({ unit }: Argument, value: number | string): boolean {
  return typeof unit === 'string' ? !Number.isNaN(Number(value)) : unit.includes(String(value))
}

function* swarmGaps({ swarm, program, durationMs = DURATION_MS }: SimulateOptions): Generator<Gap> {
  if (swarm === undefined || swarm.faults === 0) return
  // The service mix fits its default period into the duration.
  const isService = swarm.mix === 'service'
  const { fromMs = 0, untilMs = isService ? 0 : DEFAULT_SWARM.untilMs, forMs } = swarm
  const lastMs = Math.max(fromMs, untilMs)
  if (lastMs > durationMs)
    yield cutOff(`the faults of swarm begin until ${lastMs} ms (swarm.untilMs)`, durationMs)
  if (exceeds(forMs, durationMs)) yield cutOff(`swarm.forMs is ${forMs} ms`, durationMs)
  if (!isService || program !== undefined) return
  const excluded: readonly string[] = swarm.without ?? []
  const omitted = Object.entries(INCIDENTS)
    .filter(([name, { endsProcess }]) => endsProcess && !excluded.includes(name))
    .map(([name]) => name)
  if (omitted.length === 0) return
  const message = `the service mix omits ${omitted.join(', ')}, because it cannot restart a process; set the program option, or list these incidents in swarm.without`
  yield { code: 'GYRE_FAULT_SKIPPED', message }
}

function* networkGaps(network: NetworkOptions): Generator<Gap> {
  if (network.siteLatency !== undefined && (network.sites ?? 1) === 1)
    yield ignored('network.siteLatency has no effect with one site; set network.sites')
  for (const name of ['latency', 'siteLatency'] as const) {
    const latency = network[name]
    if (latency === undefined || !Number.isNaN(latencyUs(latency, 0.5, 0.5))) continue
    yield ignored(
      `network.${name}: expected a distribution such as { kind: 'uniform', minMs: 5, maxMs: 20 }, got ${inspect(latency)}`,
    )
  }
}
