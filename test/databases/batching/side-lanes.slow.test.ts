import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { postgresLeases, postgresStore } from '../../../lib/databases/postgres/index.js'
import {
  BatchQueue,
  RETRY,
  SPLIT,
  type Outcome,
} from '../../../lib/databases/batching/batch-queue.js'
import { until } from '../../support/until.js'

const rejection = Object.assign(new Error('bad row'), { isPermanent: true })
const numbered = (prefix: string, count: number): string[] => {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`)
}

/**
 * Creates a queue whose server rejects the requests that begin with `bad`, and defers those that
 * begin with `locked`. While `isStalled` is set, it does not respond to a batch that contains either.
 */
function start(timeoutMs = 60_000) {
  const server = { batches: [] as string[][], isStalled: false, isRepaired: false }
  const respond = (requests: string[]): Outcome<string>[] => {
    if (server.isRepaired) return requests
    if (!requests.some((request) => request.startsWith('bad'))) {
      return requests.map((request) => (request.startsWith('locked') ? RETRY : request))
    }
    return requests.length === 1 ? [rejection] : requests.map(() => SPLIT)
  }
  const queue = new BatchQueue<string, string>(
    async (requests) => {
      server.batches.push(requests)
      if (server.isStalled && /bad|locked/.test(requests.join())) {
        await until(() => !server.isStalled)
      }
      return respond(requests)
    },
    timeoutMs,
    (request) => (request.startsWith('read') ? 'read' : 'write'),
  )
  /** Resolves with the result, or with the code or message of the error. */
  const add = (request: string, size = 1, key = request): Promise<string> => {
    return queue.add(key, size, request).catch((error) => error.code ?? error.message)
  }
  return { server, add }
}

t.test('a rejected request is found with few errors, and fails alone', async (t) => {
  const { server, add } = start()
  // The first batches are smaller.
  await Promise.all(numbered('early', 64).map((one) => add(one)))
  const requests = numbered('good', 256).with(77, 'bad')
  t.same(await Promise.all(requests.map((one) => add(one))), requests.with(77, 'bad row'))
  t.same(
    server.batches.filter((batch) => batch.includes('bad')).map(({ length }) => length),
    [256, 64, 16, 4, 1],
  )
})

for (const kind of ['bad', 'locked']) {
  t.test(`new requests do not wait for 10,000 ${kind} rows`, async (t) => {
    const { server, add } = start()
    const requests = numbered(kind, 10_000)
    const results = Promise.all(requests.map((one) => add(one)))
    while (!server.batches.some((batch) => batch.includes(`${kind}9999`))) await nextTurn()
    server.isStalled = true
    const sent = server.batches.length
    await until(() => server.batches.length > sent)
    for (const request of numbered('good', 5)) t.equal(await add(request), request)
    t.equal(server.batches.length, sent + 6, 'the rows occupy one connection')
    Object.assign(server, { isStalled: false, isRepaired: true })
    await results
  })
}

t.test('a rejected key is sent alone until a request of the same kind succeeds', async (t) => {
  const { server, add } = start()
  const batchesWith = async (request: string): Promise<string[][]> => {
    await Promise.all([add('other'), add(request, 1, 'key')])
    return server.batches.splice(0)
  }
  await batchesWith('bad')
  t.same(await batchesWith('bad'), [['other'], ['bad']])
  t.same(await batchesWith('read'), [['other', 'read']])
  t.same(await batchesWith('good'), [['other'], ['good']])
  t.same(await batchesWith('good'), [['other', 'good']])
})

t.test('requests for one key stay in order across the lanes', async (t) => {
  const { server, add } = start()
  const requests = ['bad1', 'read1', 'bad2', 'read2', 'good', 'read3']
  await Promise.all([add('other'), ...requests.map((request) => add(request, 1, 'key'))])
  t.same([...new Set(server.batches.flat())], ['other', ...requests])
})

t.test('rows in a side lane have their own size limit, and expire', async (t) => {
  const { add } = start(300)
  const results = Promise.all(numbered('locked', 8).map((one) => add(one, 32 * 2 ** 20)))
  t.equal(await add('first'), 'BUSY')
  await until(async () => (await add('good')) === 'good')
  t.same(await results, [...Array(2).fill('DEADLINE'), ...Array(6).fill('BUSY')])
})

t.test('the retries of a locked row back off', async (t) => {
  const { server, add } = start(500)
  t.equal(await add('locked'), 'DEADLINE')
  t.ok(server.batches.length <= 8, `${server.batches.length} attempts`)
})

t.test('only the most recently rejected keys are remembered', async (t) => {
  const sizes: number[] = []
  const queue = new BatchQueue<string, string>(async (requests) => {
    sizes.push(requests.length)
    return requests.map(() => rejection)
  }, 60_000)
  const fail = (keys: string[]) => Promise.allSettled(keys.map((key) => queue.add(key, 1, '')))
  await fail(['a', 'b', 'c'])
  for (const prefix of numbered('k', 14)) await fail(numbered(`${prefix}-`, 4_681))
  sizes.length = 0
  await fail(['a', 'b', 'c', 'new'])
  t.same(sizes, [2, 1, 1])
})

t.test('a query function that returns no rows is explained', async (t) => {
  for (const [result, message] of [
    [[], /got an array.*postgres\.js/],
    [undefined, /got undefined without rows/],
  ] as const) {
    const query = async (): Promise<never> => result as never
    const table = postgresStore({ query }).open({ type: 'carts' } as never)
    await t.rejects(table.load('a'), { code: 'BAD_OPTION', message })
    const request = { slots: [0], token: 1n } as never
    await t.rejects(postgresLeases({ query }).acquire(request), { code: 'BAD_OPTION', message })
  }
})
