import type { Test } from 'tap'
import type { EntityTable } from '../../../lib/entities/index.js'

/** Checks that `keys` of an empty built-in table applies `containing`, and that its pages continue. */
export async function checkKeyFilter(t: Test, table: EntityTable): Promise<void> {
  const matching = ['a0', 'a7', 'nul\0', 'z'.repeat(300)]
  const others = ['a1', 'a2', 'a3', 'a4', 'a5', 'a6', 'b']
  const put = (key: string, data: string, wakeAt?: number): Promise<boolean> =>
    table.commit(key, undefined, { etag: 'e', data, ...(wakeAt !== undefined && { wakeAt }) })
  await Promise.all([
    ...matching.map((key, at) => put(key, '{"tasks":%}', at * 1e12)),
    ...others.map((key) => put(key, '{"alarm":1}', 5)),
    put('idle', '{"tasks":%}'),
  ])
  const listed = new Set<string>()
  let cursor: string | undefined
  do {
    const page = await table.keys({ cursor, limit: 2, containing: '"tasks":%' })
    for (const key of page.keys) listed.add(key)
    cursor = page.cursor
  } while (cursor !== undefined)
  t.same([table.filtersKeys, [...listed].sort()], [true, matching])
}
