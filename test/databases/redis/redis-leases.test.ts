import t from 'tap'
import { redisLeases } from '../../../lib/databases/redis/index.js'

// These tests script the server's replies. test/databases/lease-stores.real.test.ts runs the script.

const REQUEST = { ring: 'jobs', holder: 'a', giver: '', token: 7n, ttlMs: 500, slots: [1, 3] }

t.test('the reply of the script becomes a grant', async (t) => {
  const grantOf = (reply: unknown) => redisLeases({ evaluate: async () => reply }).acquire(REQUEST)
  t.strictSame(await grantOf(['', ['1', '3']]), { slots: [1, 3], seen: 0n })
  t.strictSame(await grantOf(['0000000000000000012', ['3']]), { slots: [3], seen: 12n })
})

t.test('a ring has one key, and its tokens can be compared as strings', async (t) => {
  const calls: { keys: readonly string[]; token: string }[] = []
  const store = redisLeases({
    prefix: 'app:',
    async evaluate(_script, keys, [, , token]) {
      calls.push({ keys, token })
      return ['', []]
    },
  })
  for (const token of [9n, 10n]) await store.acquire({ ...REQUEST, token })
  t.same(calls[0].keys, ['app:jobs'])
  t.ok(calls[0].token < calls[1].token)
})
