import type {
  Check,
  CheckedWorld,
  CheckFrequency,
  RunningCheck,
  CheckContext,
  Violation,
} from './check.js'
import { SAFETY } from './safety.js'
import { DatagramDecoder } from './datagram-decoder.js'

/**
 * Maximum number of violations that are recorded. Later violations are usually consequences of the
 * first few.
 */
const MAX_VIOLATIONS = 20
/** The per-packet checks are skipped in simulations with more nodes than this. */
const MAX_NODES_FOR_PACKET_CHECKS = 256

/**
 * The checks that must pass even if the network forges datagrams. The other checks are skipped in
 * that case, because an unauthenticated packet can claim anything.
 */
const FORGERY_PROOF_CHECKS = ['S10', 'S11', 'S17', 'S18', 'S19', 'S20']

/** Runs the safety checks on a simulation and collects the violations that they report. */
export class SafetyCheckRunner implements CheckContext {
  readonly world: CheckedWorld
  readonly decoder: DatagramDecoder = new DatagramDecoder()
  readonly violations: Violation[] = []
  /** The total number of reported violations, including those beyond `MAX_VIOLATIONS`. */
  count = 0
  private readonly running: RunningCheck[]

  constructor(world: CheckedWorld, hasForgedDatagrams: boolean, checks: readonly Check[] = SAFETY) {
    this.world = world
    const frequencies: readonly CheckFrequency[] =
      world.nodes > MAX_NODES_FOR_PACKET_CHECKS
        ? ['change', 'second', 'end']
        : ['change', 'second', 'end', 'packet']
    const fits = ({ name, frequency, maxNodes = Infinity }: Check): boolean => {
      if (hasForgedDatagrams && !FORGERY_PROOF_CHECKS.includes(name)) return false
      return frequencies.includes(frequency) && world.nodes <= maxNodes
    }
    this.running = checks.filter(fits).map((check) => check.start(this))
    const resetDecoder = (): void => this.decoder.reset()
    if (frequencies.includes('packet'))
      world.observe({ sent: resetDecoder, arriving: resetDecoder })
    for (const check of this.running) world.observe(check)
  }

  report = (check: string, observer: number, subject: number, what: string): void => {
    this.count++
    if (this.violations.length >= MAX_VIOLATIONS) return
    this.violations.push({ check, atMs: this.world.now, observer, subject, what })
  }

  second(): void {
    for (const check of this.running) check.second?.()
  }

  end(): void {
    for (const check of this.running) check.end?.()
  }
}
