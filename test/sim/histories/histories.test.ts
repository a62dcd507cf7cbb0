import t from 'tap'
import { COUNTER, History, REGISTER, unexplained, type Operation } from '../../../sim/index.js'

/** Builds an operation from `client, key, input, output, begin, end`. */
const operation = (
  ...[client, key, input, output, begin, end = Infinity]: readonly unknown[]
): Operation<never, never> => {
  return { client, key, input, output, begin, end } as unknown as Operation<never, never>
}

t.test('a linearizable history is accepted, however its operations overlap', async (t) => {
  const history = [
    operation(1, 'x', { write: 1 }, 'ok', 0, 10),
    operation(2, 'x', 'read', 1, 2, 4),
    operation(3, 'x', { write: 2 }, 'ok', 3, 20),
    operation(2, 'x', 'read', 2, 12, 14),
    operation(2, 'x', 'read', 2, 15, 30),
    operation(4, 'y', 'read', undefined, 0, 50),
  ]
  t.equal(unexplained(history, REGISTER), undefined)
})

t.test('a stale read is not linearizable', async (t) => {
  const history = [
    operation(1, 'x', { write: 1 }, 'ok', 0, 1),
    operation(1, 'x', { write: 2 }, 'ok', 2, 3),
    operation(2, 'x', 'read', 1, 4, 5),
  ]
  t.match(unexplained(history, REGISTER), {
    key: 'x',
    explained: [{ begin: 0 }, { begin: 2 }],
    odd: { input: 'read', output: 1 },
  })
})

t.test('two increments that return the same total are reported as a lost update', async (t) => {
  const lost = [operation(1, 'n', 1, 1, 0, 9), operation(2, 'n', 1, 1, 3, 8)]
  t.equal(unexplained(lost, COUNTER)?.key, 'n')
  const kept = [operation(1, 'n', 1, 2, 0, 9), operation(2, 'n', 1, 1, 3, 8)]
  t.equal(unexplained(kept, COUNTER), undefined)
})

t.test('an operation without a response may take effect late or never', async (t) => {
  const open = operation(1, 'n', 1, undefined, 0)
  const reads = (...sums: number[]) => {
    return [open, ...sums.map((sum, i) => operation(2, 'n', 0, sum, 10 * i, 10 * i + 5))]
  }
  t.equal(unexplained(reads(0, 0, 0), COUNTER), undefined, 'the operation may never take effect')
  t.equal(unexplained(reads(0, 0, 1), COUNTER), undefined, 'the operation may take effect late')
  t.ok(unexplained(reads(0, 1, 0), COUNTER), 'an effect cannot be undone')
  t.ok(unexplained(reads(0, 2), COUNTER), 'the operation cannot take effect twice')
  const many = Array.from({ length: 30 }, () => open)
  t.equal(
    unexplained([...many, ...reads(17, 30)], COUNTER),
    undefined,
    'identical operations are tried only once',
  )
  t.ok(
    unexplained([...many, ...reads(40)], COUNTER),
    'the search also finishes if no order explains the history',
  )
  t.equal(unexplained([operation(1, 'n', 0, undefined, 0), ...reads(0)], COUNTER), undefined)
})

t.test('the search throws when it exceeds its limit of states', async (t) => {
  const all = Array.from({ length: 40 }, (_, i) => operation(i, 'x', { write: i }, 'ok', 0, 100))
  const odd = operation(99, 'x', 'read', 'nobody wrote it', 0, 100)
  t.throws(() => unexplained([...all, odd], REGISTER, 5_000), {
    message: /one key has too many concurrent operations/,
  })
})

t.test('a history records the requests and responses of clients', async (t) => {
  let now = 0
  const history = new History<number, number>(() => now)
  const answer = history.call(1, 'n', 1, async () => {
    now = 7
    return 3
  })
  t.equal(await answer, 3)
  const fails = async (): Promise<number> => Promise.reject(new Error('no'))
  t.equal(await history.call(2, 'n', 1, fails), undefined)
  t.equal(await history.call(3, 'n', 1, fails, () => true), undefined)
  t.match(history.operations, [
    { client: 1, begin: 0, end: 7, output: 3 },
    { client: 2, begin: 7, end: Infinity },
  ])
  t.equal(history.operations.length, 2, 'an operation that was definitely rejected is not recorded')
})
