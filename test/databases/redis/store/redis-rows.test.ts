import t from 'tap'
import { LAYOUT } from '../../../../lib/databases/redis/store/entity-scripts.js'
import { RedisRows } from '../../../../lib/databases/redis/store/redis-rows.js'

// These tests use a fake server. test/entities/stores/database-stores.real.test.ts uses a real one.

const replying = (...reply: string[]) => new RedisRows(async () => reply, 'app:', 'carts')

/** Returns the head and the data that a commit of the row sends to the server. */
async function encode(row: { etag: string; data: string; wakeAt?: number }): Promise<string[]> {
  let sent: string[] = []
  const evaluate = async (_script: string, _keys: unknown, args: readonly string[]) => {
    sent = args.slice(-2)
    return [LAYOUT, 'done']
  }
  const change = { action: 'write', key: 'ann', expected: '', row }
  await new RedisRows(evaluate, 'app:', 'carts').commit([change as never])
  return sent
}

t.test('a committed row is loaded unchanged, and wake times sort as strings', async (t) => {
  const rows = [-1.5, 0, 9, 10, 1e13].map((wakeAt) => ({ etag: 'e', data: '{}', wakeAt }))
  const encoded = await Promise.all(rows.map(encode))
  const keys = rows.map((_, index) => `key ${index}`)
  t.strictSame(await replying(LAYOUT, ...encoded.flat()).load(keys), rows)
  const heads = encoded.map(([head]) => head)
  t.same(heads.toSorted(), heads)
})

t.test('a missing row is undefined, and a partly evicted row is an error', async (t) => {
  const [missing, evicted] = await replying(LAYOUT, '', '', '', '{}').load(['ann', 'bob'])
  t.equal(missing, undefined)
  t.match(evicted, { code: 'BAD_STORE' })
})

t.test('data with a newer layout is rejected', async (t) => {
  await t.rejects(replying('99').load(['ann']), /99/)
})

t.test('a later page skips the ranges that end before its cursor', async (t) => {
  const member = `${(await encode({ etag: '', data: '', wakeAt: 1e12 }))[0]}ann`
  const sent: string[][] = []
  const evaluate = async (_script: string, _keys: unknown, args: readonly string[]) => {
    sent.push([...args])
    return [LAYOUT, member]
  }
  const rows = new RedisRows(evaluate, 'app:', 'carts')
  const { keys, cursor } = await rows.due(2e12, { limit: 1, from: 1 })
  await rows.due(2e12, { limit: 1, from: 1, cursor })
  t.same([keys, sent[0].length, sent[1]], [['ann'], 5, ['1', `(${member}`, sent[0][4]]])
})

t.test('the order of a listing travels beside its cursor, which stays a number', async (t) => {
  const sent: string[][] = []
  const evaluate = async (_script: string, _keys: unknown, args: readonly string[]) => {
    sent.push([...args])
    return [LAYOUT, '48', 'f00d', 'ann']
  }
  const rows = new RedisRows(evaluate, 'app:', 'carts')
  const { keys, cursor, order } = await rows.keys({ limit: 1 })
  await rows.keys({ limit: 1, cursor, order })
  t.same(keys, ['ann'])
  t.same(sent, [
    ['0', '', '1'],
    ['48', 'f00d', '1'],
  ])
})

t.test('a page reports whether its server has issued the cursor', async (t) => {
  const check = async (id: string, order: string) => {
    const rows = new RedisRows(async () => [LAYOUT, '0', id], 'app:', 'carts')
    return (await rows.keys({ limit: 1, cursor: '48', order })).continuity
  }
  t.equal(await check('f00d', '48@f00d'), 'continued')
  t.equal(await check('beef', '48@f00d'), 'restarted')
  t.equal(await check('', '48@'), 'unknown')
  t.equal(await check('f00d', '7@f00d'), undefined)
})

t.test('the first page of a server needs no check, because it has no cursor', async (t) => {
  for (const id of ['f00d', '']) {
    const rows = new RedisRows(async () => [LAYOUT, '0', id, 'ann'], 'app:', 'carts')
    t.same(await rows.keys({ limit: 1 }), { keys: ['ann'], continuity: 'continued' })
  }
})
