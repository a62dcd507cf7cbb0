import type { Replica } from '../../../lib/entities/stores/replication/index.js'
import { hashKey } from '../../../lib/rings/placement/index.js'
import { replicaOf } from '../plants/replica-of.js'
import type { JournalProcess } from './journal-service.js'

/** Pages of a log, as docs/reference/entity-records.md describes them. */
interface Range {
  readonly id: string
  readonly from: number
  readonly to: number
  readonly deletions?: readonly Range[]
}

/**
 * Compares the pages in the store with those that the record of an entity names. It reads the store
 * directly, because a call would wake an entity whose work has been overlooked.
 */
export async function findPageProblem(
  process: JournalProcess,
  processes: readonly JournalProcess[],
  key: string,
): Promise<string | undefined> {
  const row = await process.table.load(key)
  if (row?.wakeAt === 0) return `the pages of "${key}" are still waiting to be written or deleted`
  const log: Range | undefined = JSON.parse(row?.data ?? '{}').logs?.log
  const prefix = `${hashKey(key) >>> 0}/`
  const keysOf = ({ id, from, to }: Range): string[] => {
    return Array.from({ length: to - from }, (_, index) => `${prefix}${id}/${from + index}`)
  }
  const stored = (await storedPages(process, processes, key)).filter((one) =>
    one.startsWith(prefix),
  )
  const named = log === undefined ? [] : keysOf(log)
  const missing = named.find((page) => !stored.includes(page))
  if (missing !== undefined)
    return `the page ${missing} of "${key}" is missing from its slot or table`
  // The only deletions that remain are those that wait for late writes.
  const known = [...named, ...(log?.deletions ?? []).flatMap(keysOf)]
  const left = stored.find((page) => !known.includes(page))
  return left && `the page ${left} of "${key}" has been left behind`
}

/** Returns the page keys in the database, or in the copies of an entity's slot. */
async function storedPages(
  { node, cluster, journals: { ring }, table }: JournalProcess,
  processes: readonly JournalProcess[],
  key: string,
): Promise<readonly string[]> {
  if (replicaOf(table) === undefined) {
    const pages = node.store.entities.open({ type: `gyre:pages:${ring.name}`, cluster, ring })
    return (await pages.keys({ limit: Infinity })).keys
  }
  return processes
    .flatMap((one) => (replicaOf(one.table) as Replica).rows[ring.slotOf(key)].keys())
    .map((stored: string) => stored.replaceAll('\0', ''))
}
