import { attached } from '../../../base/package-copies.js'
import { LITERAL_STAR } from '../../../base/status/task-rule-text.js'
import type { Cluster, ClusterRing } from '../../../index.js'
import type { Rule } from './rule-book.js'

/** Every host reads and writes the demands for all busy limits in each round of the ledger. */
const MAX_ADVISED_LIMITS = 100
/** How long a process may take to open its other types. */
const OPENING_MS = 5_000

/** Returns the names in the environment variable `GYRE_PAUSE`. */
export function typesToPause(): string[] {
  return (process.env.GYRE_PAUSE ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter(Boolean)
}

/** Logs one warning for each setting that is valid, but probably does not do what its author expects. */
export class RuleWarnings {
  private readonly cluster: Cluster
  private readonly ring: ClusterRing
  private readonly openedAt: number
  private readonly unchecked = typesToPause().filter((name) => name !== '*')

  constructor(cluster: Cluster, ring: ClusterRing) {
    this.cluster = cluster
    this.ring = ring
    this.openedAt = ring.peers.clock.now()
  }

  checkRules(rules: readonly Rule[]): void {
    const { name } = this.ring
    if (rules.some(({ group }) => group === '*'))
      this.warn({ event: 'task-group-literal', type: name }, `entities "${name}": ${LITERAL_STAR}`)
    const { length } = rules.filter(({ running, rate }) => running ?? rate)
    if (length <= MAX_ADVISED_LIMITS) return
    const problem = `the entities "${name}" have ${length} task limits, which slows down their tasks while many groups are busy`
    const advice = 'keep taskLimits to a few dozen groups, because taskGroup alone shares fairly'
    this.warn({ event: 'task-limits-many', type: name }, `${problem}; ${advice}`)
  }

  /** Must be called about once per second. */
  checkPausedTypes(): void {
    const { cluster, ring, unchecked } = this
    if (ring.peers.clock.now() - this.openedAt < OPENING_MS) return
    for (const type of unchecked.splice(0)) {
      if (cluster.members.some(({ rings }) => rings.some(({ name }) => name === type))) continue
      const problem = `GYRE_PAUSE names "${type}", but no member hosts that entity type, so the name has paused nothing`
      const advice = `run gyre tasks pause with the correct name, or set GYRE_PAUSE='*'`
      this.warn({ event: 'task-pause-unmatched', type }, `${problem}; ${advice}`)
    }
  }

  private warn(fields: { readonly event: string; readonly type: string }, message: string): void {
    const logged = attached(this.cluster, 'task rule warnings', () => new Set<string>())
    const key = `${fields.event} ${fields.type}`
    if (logged.has(key)) return
    logged.add(key)
    this.cluster.log('warn', fields, message)
  }
}
