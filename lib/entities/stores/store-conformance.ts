import { randomUUID } from 'node:crypto'
import { clearTimeout, setTimeout } from 'node:timers'
import { badOption, GyreError } from '../../base/error.js'
import { checkOptionNames, resolveOptions } from '../../base/option-validation.js'
import { joinCluster, type Cluster } from '../../index.js'
import { requestFor } from './built-in-store.js'
import type { EntityStore, EntityTable, KeyPageRequest } from './entity-store.js'
import { SHARED_STORE_RULES, STORE_RULES, type StoreRule } from './store-rules.js'

export interface EntityStoreTestOptions {
  /**
   * Whether every store that the factory returns uses the same rows, as the clients of one database
   * do. If true, the suite also tests two stores against each other.
   * @default true
   */
  readonly shared?: boolean | undefined
  /**
   * How long each test may take, in milliseconds. The range is 1 to 3,600,000.
   * @default 60,000
   */
  readonly timeoutMs?: number | undefined
}

/** One test of the conformance suite for entity stores. */
export interface EntityStoreTest {
  /** The rule that the test checks. */
  readonly name: string
  /** Runs the test, and rejects if the store breaks the rule. */
  readonly run: () => Promise<void>
}

type StoreFactory = () => EntityStore | Promise<EntityStore>

const OPTIONS = {
  shared: { choices: [true, false], default: true },
  timeoutMs: { range: [1, 3_600_000], whole: false, default: 60_000 },
} as const

/**
 * Returns the conformance tests that every entity store must pass. The tests work with any test
 * runner. Each test starts its own members on the loopback interface, and writes rows for new
 * entity types whose names begin with `conformance-`. Use a database that you can discard.
 *
 * @example
 * for (const { name, run } of entityStoreTests(() => myStore(client))) test(name, run)
 *
 * @throws GyreError `BAD_OPTION`
 */
export function entityStoreTests(
  createStore: () => EntityStore | Promise<EntityStore>,
  options: EntityStoreTestOptions = {},
): EntityStoreTest[] {
  if (typeof createStore !== 'function') {
    throw badOption(
      `createStore: expected a function that returns a store, got ${typeof createStore}`,
    )
  }
  checkOptionNames(OPTIONS, options)
  const { shared, timeoutMs } = resolveOptions(OPTIONS, options)
  return Object.entries({ ...STORE_RULES, ...(shared && SHARED_STORE_RULES) }).map(
    ([name, rule]) => ({ name, run: () => checkRule(rule, createStore, timeoutMs as number) }),
  )
}

async function checkRule(
  rule: StoreRule,
  createStore: StoreFactory,
  timeoutMs: number,
): Promise<void> {
  const prefix = `conformance-${randomUUID().slice(0, 8)}`
  const clusters: Cluster[] = []
  const tables: EntityTable[] = []
  const stores: EntityStore[] = []
  const startMember = async (): Promise<(suffix: string) => Promise<EntityTable>> => {
    const store = await createStore()
    const cluster = await joinCluster({})
    clusters.push(cluster)
    stores.push(store)
    return async (suffix) => {
      const type = prefix + suffix
      const ring = cluster.ring(type, { slots: 16 })
      const table = store.open({ type, cluster, ring })
      tables.push(table)
      await ring.settled()
      return table
    }
  }
  const check = async (): Promise<void> => {
    const openType = await startMember()
    const openOnNewMember = async (): Promise<EntityTable> => (await startMember())('')
    const adapt = (page: KeyPageRequest): KeyPageRequest => requestFor(stores[0], page)
    await rule({ table: await openType(''), adapt, openType, openOnNewMember })
    for (const table of tables.splice(0)) await table.close?.()
  }
  const { promise: expired, reject } = Promise.withResolvers<never>()
  const message = `the test did not finish within ${timeoutMs} ms (timeoutMs); check that every method of the store settles its promise`
  const timer = setTimeout(() => reject(new GyreError('DEADLINE', message)), timeoutMs)
  try {
    await Promise.race([check(), expired])
  } finally {
    clearTimeout(timer)
    // After a failure, the store may be stuck, so its remaining tables are closed without waiting.
    void Promise.allSettled(tables.map(async (table) => table.close?.()))
    await Promise.all(clusters.map((cluster) => cluster.close()))
  }
}
