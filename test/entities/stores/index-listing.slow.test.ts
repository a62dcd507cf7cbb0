import t from 'tap'
import { encodeText, listFromIndex } from '../../../lib/databases/batching/index.js'
import { fc } from '../../support/fast-check.js'

const HASH_MARK = '"sha256:'
const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b))

/** Lists all pages from an index that hashes the keys of more than four characters. */
async function list(keys: readonly string[], prefix: string, limit: number, cursor?: string) {
  const entries = keys
    .map((key, at) => ({ key, indexed: key.length > 4 ? HASH_MARK + at : encodeText(key) }))
    .sort((a, b) => byBytes(a.indexed, b.indexed))
  const listed: string[] = []
  let rowsRead = 0
  do {
    const page = await listFromIndex(
      { prefix, limit, cursor },
      [HASH_MARK],
      async (first, count) => {
        const rows = entries.filter(({ indexed }) => byBytes(indexed, first) >= 0).slice(0, count)
        rowsRead += rows.length
        return rows
      },
    )
    if (page.keys.length > limit) throw new Error('the page is too long')
    listed.push(...page.keys.filter((key) => key.startsWith(prefix)))
    cursor = page.cursor
  } while (cursor !== undefined)
  return { listed: listed.sort(), rowsRead }
}

t.test('every key with the prefix is listed once, however it is stored', async (t) => {
  const unit = fc.constantFrom('a', 's', '"', '\\', '\0', '\n', '\uffff', '😀', 'sha256:')
  const keys = fc.uniqueArray(fc.string({ unit, minLength: 1, maxLength: 4 }), { size: 'medium' })
  const check = async (all: string[], pick: number, length: number, limit: number) => {
    // The prefix can end in the middle of a surrogate pair.
    const prefix = (all[pick % all.length] ?? '').slice(0, length)
    const expected = all.filter((key) => key.startsWith(prefix)).sort()
    return JSON.stringify((await list(all, prefix, limit)).listed) === JSON.stringify(expected)
  }
  const property = fc.asyncProperty(
    keys,
    fc.nat(),
    fc.nat(3),
    fc.integer({ min: 1, max: 5 }),
    check,
  )
  await t.resolves(fc.assert(property, { numRuns: 500 }))
})

t.test('a prefix reads few other keys, and continues at any cursor', async (t) => {
  const keys = Array.from({ length: 5_000 }, (_, index) => `${index}`.padStart(4, '0'))
  const { listed, rowsRead } = await list(keys, '123', 512)
  t.same(listed, keys.slice(1_230, 1_240))
  t.ok(rowsRead < 200, `${rowsRead} rows were read`)
  // A caller may ignore the prefix, so its cursor can be anywhere.
  t.equal((await list(keys, '123', 512, '0999')).listed.length, 10)
  t.equal((await list(keys, '123', 512, '1234')).listed.length, 5)
  t.equal((await list(keys, '123', 512, '2000')).listed.length, 0)
})
