import { GyreError } from '../../../base/error.js'
import { attached } from '../../../base/package-copies.js'
import type { AdapterProblem, Cluster, ClusterRing } from '../../../index.js'
import type { Rule } from './rule-book.js'

/** How long a process may take to open its other types. */
const OPENING_MS = 5_000
const ADVICE = "restart this member with the correct name, or with GYRE_PAUSE='*'"

/**
 * Applies the environment variable `GYRE_PAUSE` to one type. A name that matches no type may be a misspelling
 * of this type, so the type is paused in this process for as long as there is such a name.
 */
export class StartPause {
  /** Whether the variable selects this type, whose pause must then be stored. */
  readonly isSelected: boolean
  private readonly cluster: Cluster
  private readonly ring: ClusterRing
  private readonly openedAt: number
  private unmatched: string[]

  constructor(cluster: Cluster, ring: ClusterRing) {
    const names = (process.env.GYRE_PAUSE ?? '').split(',').map((name) => name.trim())
    this.cluster = cluster
    this.ring = ring
    this.openedAt = ring.peers.clock.now()
    this.isSelected = names.includes('*') || names.includes(ring.name)
    this.unmatched = names.includes('*') ? [] : names.filter((name) => name && name !== ring.name)
  }

  /** The pause that applies while a name is unmatched. It is not stored, so it ends with the process. */
  get rule(): Rule | undefined {
    if (this.unmatched.length === 0) return undefined
    const names = this.unmatched.map((name) => `"${name}"`).join(', ')
    return { paused: true, reason: `GYRE_PAUSE names ${names}, but no member hosts such a type` }
  }

  /** Must be called about once per second. Returns whether `rule` has changed. */
  tick(): boolean {
    const { cluster, ring, unmatched } = this
    if (unmatched.length === 0) return false
    const hosted = new Set(cluster.members.flatMap(({ rings }) => rings.map(({ name }) => name)))
    this.unmatched = unmatched.filter((name) => !hosted.has(name))
    const [problem] = this.problems()
    const fault = attached(cluster, 'unmatched pause', () => ({ isReported: false }))
    if (problem !== undefined && !fault.isReported) {
      fault.isReported = true
      ring.peers.fault(new GyreError('BAD_OPTION', `${problem.message}; ${ADVICE}`))
    }
    return this.unmatched.length < unmatched.length
  }

  problems(): AdapterProblem[] {
    const { rule } = this
    const sinceMs = this.ring.peers.clock.now() - this.openedAt
    if (rule === undefined || sinceMs < OPENING_MS) return []
    const message = `all tasks of member "${this.cluster.id}" are paused, because ${rule.reason}`
    const effect = 'the tasks wait, and their backlog may be growing'
    return [{ code: 'TASKS_PAUSED', message, effect, help: ADVICE, urgent: true, sinceMs }]
  }
}
