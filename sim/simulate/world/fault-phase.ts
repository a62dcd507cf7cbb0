import type { Fault } from '../../plans/plan.js'
import { SimError } from '../../plans/sim-error.js'
import { FAULTS } from '../../scenarios/faults.js'
import { RESTART_MS } from '../processes/entry-supervisor.js'
import { DEFAULT_FOR_MS } from './service-mix.js'
import { DEFAULT_SWARM, DURATION_MS, type SimulateOptions } from './simulate-options.js'
import { labelOf } from './written-plan.js'

/**
 * The default of `durationMs` grows to at most a day. A test may use a huge `forMs` to mean "forever",
 * and must then be rejected instead of running for hours.
 */
export const MAX_DERIVED_MS = 86_400_000

/** The time that one part of a plan needs. */
interface Need {
  readonly what: string
  /** A shorter fault phase cuts that part off. */
  readonly leastMs: number
  /** The fault phase that the part gets if the default is too short. */
  readonly ampleMs: number
}

/**
 * Returns the option `durationMs`, or a default that is long enough for the faults.
 *
 * @throws SimError `USAGE` if that duration would shorten or skip a fault
 */
export function durationOf(options: SimulateOptions): number {
  const needs = [...(options.faults ?? []).map(needOf), ...swarmNeeds(options)]
  const derivedMs = needs
    .filter(({ leastMs }) => leastMs > DURATION_MS)
    .reduce((ms, { ampleMs }) => Math.max(ms, ampleMs), DURATION_MS)
  const { durationMs = Math.min(derivedMs, MAX_DERIVED_MS) } = options
  const unmet = needs.find(({ leastMs }) => leastMs > durationMs)
  if (unmet === undefined) return durationMs
  throw new SimError(
    'USAGE',
    `${unmet.what}, but all faults end at ${durationMs} ms; increase durationMs to at least ${unmet.leastMs}, or shorten the plan`,
  )
}

function needOf(fault: Fault): Need {
  const { kind, trigger } = fault
  const [atMs, forMs] = [Number(fault.atMs), Number(fault.forMs ?? Infinity)]
  const waitMs = trigger === undefined ? 0 : Math.min(trigger.withinMs ?? Infinity, DURATION_MS)
  if (forMs < Infinity) {
    const what = `${labelOf(fault)} is planned to last ${forMs} ms`
    return { what, leastMs: atMs + forMs, ampleMs: atMs + waitMs + forMs }
  }
  const what = `the fault "${kind}" is planned for ${atMs} ms`
  // A fault without an end of its own must not begin in the last instant.
  if (FAULTS[kind].lasts) return { what, leastMs: atMs + 1, ampleMs: atMs + DURATION_MS }
  return { what, leastMs: atMs, ampleMs: atMs + waitMs }
}

/** A random fault may be shortened, but its period must lie within the fault phase. */
function swarmNeeds({ swarm }: SimulateOptions): Need[] {
  if (swarm === undefined || swarm.faults === 0) return []
  // The service mix fits its default period into the duration.
  const defaults = swarm.mix === 'service' ? { untilMs: 0, forMs: DEFAULT_FOR_MS } : DEFAULT_SWARM
  const lastMs = Math.max(swarm.fromMs ?? 0, swarm.untilMs ?? defaults.untilMs)
  const ampleMs = lastMs + (swarm.forMs ?? defaults.forMs) + RESTART_MS
  return [
    {
      what: `the random faults begin until ${lastMs} ms (swarm.untilMs)`,
      leastMs: lastMs,
      ampleMs,
    },
    { what: `swarm.forMs is ${swarm.forMs} ms`, leastMs: swarm.forMs ?? 0, ampleMs },
  ]
}
