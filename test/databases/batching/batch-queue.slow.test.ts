import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { BatchQueue, RETRY, type Outcome } from '../../../lib/databases/batching/batch-queue.js'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { redisStore } from '../../../lib/databases/redis/index.js'
import { until } from '../../support/until.js'

interface Batch {
  readonly requests: string[]
  respond(outcomes?: Outcome<string>[]): void
  fail(error: Error): void
}

/** Creates a queue whose batches the test answers by hand. By default, a response echoes the batch. */
function manualQueue(timeoutMs = 60_000) {
  const batches: Batch[] = []
  const queue = new BatchQueue<string, string>((requests) => {
    return new Promise((resolve, fail) => {
      batches.push({ requests, respond: (outcomes = requests) => resolve(outcomes), fail })
    })
  }, timeoutMs)
  const batch = async (index: number): Promise<Batch> => {
    await until(() => batches.length > index)
    return batches[index]
  }
  // The first letter of a request is its key.
  const add = (request: string, size = 1) => queue.add(request[0], size, request)
  return { queue, batches, batch, add }
}

t.test('requests are batched, and those for one key are sent one at a time in order', async (t) => {
  const { batches, batch, add } = manualQueue()
  const results = Promise.all(['a1', 'b1', 'a2', 'a3', 'c1'].map((request) => add(request)))
  const first = await batch(0)
  t.equal(batches.length, 1)
  first.respond([RETRY, 'b1', 'c1'])
  for (const index of [1, 2, 3]) (await batch(index)).respond()
  t.same(await results, ['a1', 'b1', 'a2', 'a3', 'c1'])
  t.same(
    batches.map(({ requests }) => requests),
    [['a1', 'b1', 'c1'], ['a1'], ['a2'], ['a3']],
  )
})

t.test('a failed request does not fail the other requests in its batch', async (t) => {
  const { batch, add } = manualQueue()
  const results = Promise.allSettled([add('a'), add('b')])
  const reason = new Error('bad row')
  ;(await batch(0)).respond([reason, 'b'])
  t.match(await results, [{ reason }, { value: 'b' }])
})

t.test('a failed batch fails its requests, and their keys can be used again', async (t) => {
  const { batch, add } = manualQueue()
  const results = Promise.allSettled([add('a1'), add('a2'), add('a3')])
  ;(await batch(0)).fail(new Error('connection lost'))
  ;(await batch(1)).respond([])
  ;(await batch(2)).respond()
  t.match(await results, [
    { reason: { message: 'connection lost' } },
    { reason: { code: 'BAD_STORE', message: '0 results for 1 requests' } },
    { value: 'a3' },
  ])
})

t.test('the number and size of batches and waiting requests are bounded', async (t) => {
  for (const [count, size, first, largest] of [
    [65_536, 1, 64, 256],
    [128, 2 * 2 ** 20, 2, 2],
  ]) {
    const { queue, batches, batch } = manualQueue()
    const results = Array.from({ length: count }, (_, key) => queue.add(String(key), size, ''))
    await t.rejects(queue.add('extra', 1, ''), { code: 'BUSY' })
    await batch(1)
    await nextTurn()
    t.same(
      batches.map(({ requests }) => requests.length),
      [first, first],
    )
    batches[0].respond()
    await batch(2)
    results.push(queue.add('extra', 1, ''))
    for (let index = 1, sent = first; sent <= count; sent += batches[index++].requests.length) {
      while (batches.length <= index) await nextTurn()
      batches[index].respond()
    }
    await Promise.all(results)
    t.equal(Math.max(...batches.map(({ requests }) => requests.length)), largest)
  }
})

t.test('requests time out in flight, in the queue and between retries', async (t) => {
  const silent = new BatchQueue<string, string>(() => new Promise(() => {}), 20)
  const results = await Promise.allSettled([1, 2, 3].map(() => silent.add('a', 1, '')))
  for (const result of results) t.match(result, { reason: { code: 'DEADLINE' } })
  t.match(results[2], { reason: { message: 'could not process' } })
  const locked = new BatchQueue<string, string>(async () => [RETRY], 30)
  await t.rejects(locked.add('a', 1, ''), { code: 'DEADLINE', message: 'row is locked' })
})

t.test('the database stores reject invalid options', async (t) => {
  const query = async (): Promise<never> => undefined as never
  const calls: readonly (readonly [RegExp, () => unknown])[] = [
    [/pool }.*pool.query/, () => postgresStore(undefined as never)],
    [/pool }.*pool.query/, () => postgresStore({ query, connect: query } as never)],
    [/^table: /, () => postgresStore({ query, table: 'x; drop table y' })],
    [/^timeoutMs: /, () => postgresStore({ query, timeoutMs: 0 })],
    [/did you mean table/, () => postgresStore({ query, tabel: 'x' } as never)],
    [/client }.*client.eval/, () => redisStore(undefined as never)],
    [/^prefix: /, () => redisStore({ evaluate: query, prefix: 'a{}' })],
    [/^prefix: /, () => redisStore({ evaluate: query, prefix: 7 as never })],
    [/did you mean prefix/, () => redisStore({ evaluate: query, prefx: 'x' } as never)],
  ]
  for (const [message, call] of calls) t.throws(call, { code: 'BAD_OPTION', message })
  const table = redisStore({ evaluate: query }).open({ type: 'carts' } as never)
  await t.rejects(table.load('a'), { code: 'BAD_OPTION', message: "the script's reply" })
})

t.test('a commit that PostgreSQL could not serialise is sent again', async (t) => {
  let attempts = 0
  const query = async (text: string): Promise<{ rows: Record<string, string>[] }> => {
    if (text.includes('fsync')) return { rows: [] }
    if (++attempts === 1) throw Object.assign(new Error('could not serialize'), { code: '40001' })
    return { rows: [{ layout: '1', outcome: 'done' }] }
  }
  const table = postgresStore({ query }).open({ type: 'carts' } as never)
  t.ok(await table.commit('a', undefined))
  t.equal(attempts, 2)
})
