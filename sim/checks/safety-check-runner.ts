import type { Check, CheckedWorld, Cost, RunningCheck, Scene, Violation } from './check.js'
import { SAFETY } from './safety.js'
import { Wire } from './datagram-decoder.js'

/** Violations that are kept; those that follow from the first few say nothing new. */
const KEPT = 20
/** In worlds with more nodes than this, the checks of each `packet` are left out. */
const PACKETS_MAX = 256

/**
 * The checks that must hold even if the network forges datagrams. The others cannot: an unsealed packet
 * may say anything.
 */
const LIARS_TOO = ['S10', 'S11', 'S17', 'S18', 'S19', 'S20']

/** Runs the checks on a world, and keeps what they report. */
export class Checks implements Scene {
  readonly world: CheckedWorld
  readonly wire: Wire = new Wire()
  readonly violations: Violation[] = []
  /** How many violations were reported, including those not kept. */
  count = 0
  private readonly running: RunningCheck[]

  constructor(world: CheckedWorld, liars: boolean, checks: readonly Check[] = SAFETY) {
    this.world = world
    const costs: readonly Cost[] =
      world.nodes > PACKETS_MAX
        ? ['change', 'second', 'end']
        : ['change', 'second', 'end', 'packet']
    const fits = ({ name, cost, nodesMax = Infinity }: Check): boolean => {
      if (liars && !LIARS_TOO.includes(name)) return false
      return costs.includes(cost) && world.nodes <= nodesMax
    }
    this.running = checks.filter(fits).map((check) => check.begin(this))
    const forget = (): void => this.wire.forget()
    if (costs.includes('packet')) world.observe({ sent: forget, arriving: forget })
    for (const check of this.running) world.observe(check)
  }

  report = (check: string, observer: number, subject: number, what: string): void => {
    this.count++
    if (this.violations.length >= KEPT) return
    this.violations.push({ check, atMs: this.world.now, observer, subject, what })
  }

  second(): void {
    for (const check of this.running) check.second?.()
  }

  end(): void {
    for (const check of this.running) check.end?.()
  }
}
