import { attached } from '../../../base/package-copies.js'
import { LITERAL_STAR } from '../../../base/status/task-rule-text.js'
import type { Cluster, ClusterRing } from '../../../index.js'
import type { Rule } from './rule-book.js'

/** Every host reads and writes the demands for all busy limits in each round of the ledger. */
const MAX_ADVISED_LIMITS = 100

/** Logs one warning for each setting that is valid, but probably does not do what its author expects. */
export class RuleWarnings {
  private readonly cluster: Cluster
  private readonly ring: ClusterRing

  constructor(cluster: Cluster, ring: ClusterRing) {
    this.cluster = cluster
    this.ring = ring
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

  private warn(fields: { readonly event: string; readonly type: string }, message: string): void {
    const logged = attached(this.cluster, 'task rule warnings', () => new Set<string>())
    const key = `${fields.event} ${fields.type}`
    if (logged.has(key)) return
    logged.add(key)
    this.cluster.log('warn', fields, message)
  }
}
