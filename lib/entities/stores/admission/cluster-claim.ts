import { randomId } from '../../calls/call-sequence.js'
import type { EntityRow, EntityTable } from '../entity-store.js'

/** The row lies among the type's rules, which no release lists or exports. */
const KEY = 'gyre:cluster'
/** A conflict means that another host has written the row, so the next attempt normally finds it. */
const MAX_ATTEMPTS = 4
/** A custom store that does not know the table of the rules may never respond. */
const CUSTOM_TIMEOUT_MS = 4_000
/** The number of failures, between which the store has worked, that prove a rejection of the table. */
const REJECTIONS = 4

/** The part of `RuleRows` that a claim needs. */
export interface ClaimRows {
  readonly isDatabase: boolean
  open(): EntityTable
  listsEntitiesDespite(error: unknown): Promise<boolean>
}

interface ClusterClaimDeps {
  /** The name of this member's cluster. */
  readonly name: string
  readonly rows: ClaimRows
  readonly limit: <T>(operation: Promise<T>, timeoutMs: number) => Promise<T>
}

/**
 * The row that names the cluster to which the stored entities of a type belong. A store that rejects
 * the table of the rules cannot hold the row, so its entities belong to any cluster.
 */
export class ClusterClaim {
  private readonly deps: ClusterClaimDeps
  private isRejected = false

  constructor(deps: ClusterClaimDeps) {
    this.deps = deps
  }

  /** Resolves with the name of the cluster, or with undefined if the entities are unclaimed. */
  read(): Promise<string | undefined> {
    this.isRejected = false
    return this.unlessRejected(async () => holderOf(await this.deps.rows.open().load(KEY)))
  }

  /**
   * Claims the entities if they are unclaimed, or if `mayReplace` is true. Resolves with the name that
   * the row had before. The row is always committed, so that a read-only server fails.
   */
  take(mayReplace: boolean): Promise<string | undefined> {
    const { name, rows } = this.deps
    return this.unlessRejected(async () => {
      const table = rows.open()
      for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        const row = await table.load(KEY)
        const holder = holderOf(row)
        const isWritten = holder === undefined || (mayReplace && holder !== name)
        const claim = { etag: randomId(), data: JSON.stringify({ cluster: name }) }
        // A refusal must stand even if the store rejects the commit.
        if (!isWritten && holder !== name) return holder
        if (await table.commit(KEY, row?.etag, isWritten ? claim : undefined)) return holder
      }
      throw new Error(`the row "${KEY}" keeps changing, or is read from an outdated replica`)
    })
  }

  private async unlessRejected(
    operation: () => Promise<string | undefined>,
  ): Promise<string | undefined> {
    const { name, rows, limit } = this.deps
    for (let failures = 1; !this.isRejected; failures++) {
      try {
        return await (rows.isDatabase ? operation() : limit(operation(), CUSTOM_TIMEOUT_MS))
      } catch (error) {
        if (!(await rows.listsEntitiesDespite(error))) throw error
        this.isRejected = failures === REJECTIONS
      }
    }
    return name
  }
}

function holderOf(row: EntityRow | undefined): string | undefined {
  return row ? String(JSON.parse(row.data).cluster) : undefined
}
