import { deepStrictEqual, ok } from 'node:assert'
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { EntityRow, EntityTable, KeyPage, KeyPageRequest } from './entity-store.js'

/** The tables with which a rule is checked. */
interface RuleContext {
  /** The empty table of a new entity type. */
  readonly table: EntityTable
  /** Returns a request as gyre would pass it to the table's `keys`. */
  readonly adapt: (page: KeyPageRequest) => KeyPageRequest
  /** Opens another type in the same store. Its name is the first type's name followed by `suffix`. */
  readonly openType: (suffix: string) => Promise<EntityTable>
  /** Opens the first type again, with a new store on a new member. */
  readonly openOnNewMember: () => Promise<EntityTable>
}

/** Checks one rule of the `EntityTable` interface, and rejects if the store breaks the rule. */
export type StoreRule = (context: RuleContext) => Promise<void>

/** Text that a store could confuse with other text in this list, or with its own syntax. */
const UNUSUAL_TEXT = [
  'ann',
  'Ann',
  'ann ',
  '"ann"',
  "ann'; --",
  'a\\n',
  'a\n',
  'a_n',
  'a%',
  'a*',
  'a:b',
  'a/../b',

  '{a}',
  '{}',
  '$1',
  'NULL',
  '__proto__',
  '0',
  '00',
  '\u00e9',
  'e\u0301',
  '\ufeffa',
  '😀',
  '😁',
]

const NOW = 1_800_000_000_000
const PAGE_LIMIT = 20
/** More pages than any listing in these rules needs. */
const MAX_PAGES = 2_000

/** The rules that every store must follow, by name. */
export const STORE_RULES: Readonly<Record<string, StoreRule>> = {
  'a committed row is loaded unchanged': async ({ table }) => {
    await expectRow(table, 'a', undefined)
    let etag: string | undefined
    for (const wakeAt of [NOW + 1, undefined, 0, 8_640_000_000_000_000]) {
      etag = (await write(table, 'a', etag, wakeAt)).etag
    }
  },

  'a write succeeds only with the stored etag': async ({ table }) => {
    await expectCommit(false, table, 'a', randomUUID(), newRow())
    await expectRow(table, 'a', undefined)
    const first = await write(table, 'a', undefined)
    const second = await write(table, 'a', first.etag)
    for (const outdated of [undefined, first.etag, second.etag.slice(0, -1)]) {
      await expectCommit(false, table, 'a', outdated, newRow(NOW))
    }
    await expectRow(table, 'a', second)
    await expectKeys('due()', (page) => table.due(NOW, page), [])
  },

  'a commit without a row only compares the etag': async ({ table }) => {
    await expectCommit(true, table, 'a', undefined)
    await expectCommit(false, table, 'a', randomUUID())
    const row = await write(table, 'a', undefined, NOW)
    await expectCommit(true, table, 'a', row.etag)
    await expectCommit(false, table, 'a', randomUUID())
    await expectCommit(false, table, 'a', undefined)
    await expectRow(table, 'a', row)
  },

  'a delete succeeds only with the stored etag': async ({ table }) => {
    await expectCommit(true, table, 'a', undefined, null)
    const row = await write(table, 'a', undefined, NOW)
    await expectCommit(false, table, 'a', randomUUID(), null)
    await expectCommit(false, table, 'a', undefined, null)
    await expectRow(table, 'a', row)
    await expectCommit(true, table, 'a', row.etag, null)
    for (const late of [newRow(), null, undefined]) {
      await expectCommit(false, table, 'a', row.etag, late)
    }
    await expectRow(table, 'a', undefined)
    await expectKeys('keys()', (page) => table.keys(page), [])
    await expectKeys('due()', (page) => table.due(NOW, page), [])
    await write(table, 'a', undefined)
  },

  'exactly one of several concurrent writes to a key succeeds': ({ table }) => {
    return race([table, table, table])
  },

  'concurrent commits to different keys each get their own result': async ({ table }) => {
    const results = numberedKeys(300).map(async (key, index) => {
      const row = await write(table, key, undefined)
      const next = index % 2 === 0 ? newRow() : null
      const isCurrent = index % 3 !== 0
      await expectCommit(isCurrent, table, key, isCurrent ? row.etag : randomUUID(), next)
      await expectRow(table, key, isCurrent ? (next ?? undefined) : row)
    })
    await Promise.all(results)
  },

  'keys and data can contain any well-formed text': async ({ table, adapt }) => {
    const keys = [...UNUSUAL_TEXT, 'k'.repeat(1_024), `${'k'.repeat(1_023)}l`]
    for (const key of keys) {
      const row = {
        etag: randomUUID(),
        data: `{ "z": ${JSON.stringify(key)}, "a": 1.0 }`,
        wakeAt: NOW,
      }
      await expectCommit(true, table, key, undefined, row)
      await expectRow(table, key, row)
    }
    await expectKeys('keys()', (page) => table.keys(page), keys)
    await expectKeys('due()', (page) => table.due(NOW, page), keys)
    for (const prefix of new Set(keys.flatMap((key) => [[...key][0], key]))) {
      // A store may ignore the prefix.
      const matches = (key: string): boolean => key.startsWith(prefix)
      const list = async (request: KeyPageRequest): Promise<KeyPage> => {
        const page = await table.keys(adapt({ ...request, prefix }))
        return { ...page, keys: page.keys.filter(matches) }
      }
      await expectKeys(`keys() with the prefix ${show(prefix)}`, list, keys.filter(matches))
    }
  },

  'a row can contain 4 MiB of data': async ({ table }) => {
    const row = { etag: randomUUID(), data: JSON.stringify('x'.repeat(4 * 2 ** 20 - 2)) }
    await expectCommit(true, table, 'a', undefined, row)
    await expectRow(table, 'a', row)
  },

  'entity types do not share rows': async ({ table, openType }) => {
    const other = await openType(':a')
    // A store that joins the type and the key with a colon would confuse the first two rows.
    const row = await write(table, 'a:b', undefined, NOW)
    await write(other, 'b', undefined, NOW)
    await write(other, 'a:b', undefined)
    await expectRow(table, 'a:b', row)
    await expectKeys('keys()', (page) => table.keys(page), ['a:b'])
    await expectKeys('due()', (page) => table.due(NOW, page), ['a:b'])
  },

  'due() lists the keys whose latest wake time has been reached': async ({ table }) => {
    const histories = {
      zero: [0],
      exact: [NOW],
      future: [NOW + 1],
      never: [undefined],
      postponed: [NOW - 1, NOW + 1],
      advanced: [NOW + 1, NOW - 1],
      cleared: [NOW - 1, undefined],
      unchanged: [NOW - 1, NOW - 1],
    }
    for (const [key, times] of Object.entries(histories)) {
      let etag: string | undefined
      for (const wakeAt of times) etag = (await write(table, key, etag, wakeAt)).etag
    }
    const expected = ['zero', 'exact', 'advanced', 'unchanged']
    await expectKeys('due()', (page) => table.due(NOW, page), expected)
    // Listing a key must not consume its wake time.
    await expectKeys('a second due()', (page) => table.due(NOW, page), expected)
  },

  'due() with a lower bound omits only the keys that wake earlier': async ({ table }) => {
    const times = [0, 1, NOW - 1, NOW, NOW + 1]
    const keys = numberedKeys(100)
    const timeOf = (key: string): number => times[keys.indexOf(key) % times.length]
    await Promise.all(keys.map((key) => write(table, key, undefined, timeOf(key))))
    for (const from of [1, NOW, 0, undefined]) {
      // A store may ignore the bound.
      const isOptional = (key: string): boolean => timeOf(key) < (from ?? 0)
      const list = async (request: KeyPageRequest): Promise<KeyPage> => {
        const page = await table.due(NOW, { ...request, from })
        return { ...page, keys: page.keys.filter((key) => !isOptional(key)) }
      }
      const expected = keys.filter((key) => !isOptional(key) && timeOf(key) <= NOW)
      await expectKeys(`due() from ${from}`, list, expected)
    }
  },

  'paging skips no key while listed rows are deleted': async ({ table }) => {
    const listings = {
      'keys()': (page: KeyPageRequest) => table.keys(page),
      'due()': (page: KeyPageRequest) => table.due(NOW, page),
    }
    for (const [name, list] of Object.entries(listings)) {
      // Many rows have the same wake time, so a page ends among them.
      const keys = numberedKeys(150)
      await Promise.all(keys.map((key, index) => write(table, key, undefined, NOW - (index % 2))))
      const listAndDelete = async (request: KeyPageRequest): Promise<KeyPage> => {
        const page = await list(request)
        const remove = async (key: string): Promise<boolean> => {
          return table.commit(key, (await table.load(key))?.etag, null)
        }
        await Promise.all([...new Set(page.keys)].map(remove))
        return page
      }
      await expectKeys(name, list, keys)
      await expectKeys(`${name}, with deletions between pages,`, listAndDelete, keys)
    }
  },
}

/** The additional rules for stores whose rows are shared by all members, by name. */
export const SHARED_STORE_RULES: Readonly<Record<string, StoreRule>> = {
  'a commit is immediately visible to another member': async ({ table, openOnNewMember }) => {
    const first = await write(table, 'a', undefined)
    const other = await openOnNewMember()
    await expectRow(other, 'a', first)
    const second = await write(other, 'a', first.etag, NOW)
    await expectCommit(false, table, 'a', first.etag)
    await expectCommit(false, table, 'a', first.etag, newRow())
    await expectRow(table, 'a', second)
    await expectKeys('due()', (page) => table.due(NOW, page), ['a'])
  },

  'exactly one of two members that write the same key succeeds': async (context) => {
    await race([context.table, await context.openOnNewMember()])
  },
}

/** Makes the tables compete to create and then replace the same rows, in opposite key orders. */
async function race(tables: readonly EntityTable[]): Promise<void> {
  const keys = numberedKeys(40)
  const etags = new Map<string, string>()
  for (let round = 0; round < 4; round++) {
    const attempts = tables.flatMap((table, index) => {
      return (index % 2 === 0 ? keys : keys.toReversed()).map(async (key) => {
        const row = newRow()
        return { key, row, succeeded: await table.commit(key, etags.get(key), row) }
      })
    })
    const results = await Promise.all(attempts)
    const checks = keys.map(async (key) => {
      const winners = results.filter((result) => result.key === key && result.succeeded)
      ok(
        winners.length === 1,
        `${winners.length} concurrent writes to "${key}" succeeded with the same etag, expected exactly 1`,
      )
      await expectRow(tables[0], key, winners[0].row)
      etags.set(key, winners[0].row.etag)
    })
    await Promise.all(checks)
  }
}

function numberedKeys(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `key-${index}`)
}

function newRow(wakeAt?: number): EntityRow {
  const etag = randomUUID()
  return { etag, data: JSON.stringify({ etag }), ...(wakeAt !== undefined && { wakeAt }) }
}

/** Writes a new row, and checks that the row is stored. */
async function write(
  table: EntityTable,
  key: string,
  etag: string | undefined,
  wakeAt?: number,
): Promise<EntityRow> {
  const row = newRow(wakeAt)
  await expectCommit(true, table, key, etag, row)
  await expectRow(table, key, row)
  return row
}

async function expectCommit(
  expected: boolean,
  table: EntityTable,
  ...args: Parameters<EntityTable['commit']>
): Promise<void> {
  const actual = await table.commit(...args)
  if (actual === expected) return
  const call = `commit(${args.map(show).join(', ')})`
  deepStrictEqual(actual, expected, `${call} resolved with ${show(actual)}, expected ${expected}`)
}

async function expectRow(
  table: EntityTable,
  key: string,
  expected: EntityRow | undefined,
): Promise<void> {
  const actual = await table.load(key)
  const fields = (row: EntityRow | undefined): unknown => row && [row.etag, row.wakeAt, row.data]
  ok(
    isDeepStrictEqual(fields(actual), fields(expected)),
    `load(${show(key)}) resolved with ${show(actual)}, expected ${show(expected)}`,
  )
}

/** Reads all pages of a listing, and compares the keys. */
async function expectKeys(
  name: string,
  list: (page: KeyPageRequest) => Promise<KeyPage>,
  expected: readonly string[],
): Promise<void> {
  const listed = new Set<string>()
  let cursor: string | undefined
  let pages = 0
  do {
    ok(++pages <= MAX_PAGES, `${name} still returned a cursor after ${MAX_PAGES} pages`)
    const page = await list({ limit: PAGE_LIMIT, ...(cursor !== undefined && { cursor }) })
    for (const key of page.keys) listed.add(key)
    cursor = page.cursor
  } while (cursor !== undefined)
  const missing = expected.filter((key) => !listed.delete(key))
  ok(missing.length === 0, `${name} did not list ${show(missing)}`)
  ok(listed.size === 0, `${name} should not have listed ${show([...listed])}`)
}

/** Formats a value for a failure message, and shortens long values. */
function show(value: unknown): string {
  return String(JSON.stringify(value)).slice(0, 200)
}
