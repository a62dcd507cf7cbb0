import { GyreError, errorMessage } from '../../../base/error.js'
import type { Cluster, ClusterRing } from '../../../index.js'
import { RULES_PREFIX } from '../../definition/task-limits.js'
import type { EntityStore, EntityTable } from '../../stores/entity-store.js'
import { memoryTableOf } from '../../stores/memory/memory-store.js'
import { PROBE_KEY } from '../../stores/store-monitor.js'

/** Matches the error of a Redis server whose ACL excludes a key. */
const DENIED = /\bNOPERM\b/

interface RuleRowsDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly store: EntityStore
  /** Whether the store is a database that gyre uses without a wrapper. */
  readonly isDatabase: boolean
  /** The table of the entities. */
  readonly table: EntityTable
}

/**
 * Provides the table that holds the rules for the tasks of one type. The memory store keeps the rules
 * among the pages of logs, which are replicated, but neither listed nor exported.
 */
export class RuleRows {
  private readonly deps: RuleRowsDeps
  private rules: EntityTable | undefined
  /** A store that has rejected the table is not requested again. */
  private rejection: unknown

  constructor(deps: RuleRowsDeps) {
    this.deps = deps
  }

  get isInMemory(): boolean {
    return memoryTableOf(this.deps.ring) !== undefined
  }

  get isDatabase(): boolean {
    return this.deps.isDatabase
  }

  /** A memory store has no rows until enough members have joined it. */
  get isReady(): boolean {
    return memoryTableOf(this.deps.ring)?.isFounded !== false
  }

  /** @throws the error of a custom store that rejects the table */
  open(): EntityTable {
    const { cluster, ring, store } = this.deps
    if (ring.closed) throw new GyreError('CLOSED', 'this member has closed the entity type')
    const context = { type: RULES_PREFIX + ring.name, beside: ring.name, cluster, ring }
    if (this.rejection !== undefined) throw this.rejection
    try {
      return (this.rules ??= memoryTableOf(ring)?.openPages() ?? store.open(context))
    } catch (error) {
      throw (this.rejection = error)
    }
  }

  /**
   * Resolves with true if a failure may concern only the rules, as when a custom store rejects their table
   * or their slot in the memory store is unavailable. A built-in database serves all of its tables alike,
   * unless its user lacks a right.
   * @throws the error of the store
   */
  async mayBeRejected(error: unknown): Promise<boolean> {
    const { table } = this.deps
    if (this.concernsAllTables(error)) return false
    if (this.rules === undefined || this.isInMemory) return true
    try {
      await table.commit(PROBE_KEY, undefined)
    } catch (cause) {
      // A table with restricted keys rejects the probe too, but accepts a key that it has listed.
      const [key] = (await table.keys({ limit: 1 })).keys
      if (key === undefined) throw cause
      await table.load(key)
    }
    return true
  }

  /**
   * Like `mayBeRejected`, but accepts weaker evidence, because a new table with restricted keys has no
   * row to load until a host serves it.
   * @throws the error of the store
   */
  async listsEntitiesDespite(error: unknown): Promise<boolean> {
    if (this.concernsAllTables(error)) return false
    await this.deps.table.keys({ limit: 1 })
    return true
  }

  /**
   * Closes the table after that of the entities, and ignores a failure. The tables of a custom store can
   * share a resource, such as a pool, that throws if it is closed a second time.
   */
  async close(): Promise<void> {
    await Promise.resolve()
      .then(() => this.rules?.close?.())
      .catch(() => {})
  }

  private concernsAllTables(error: unknown): boolean {
    return this.deps.ring.closed || (this.isDatabase && !DENIED.test(errorMessage(error)))
  }
}
