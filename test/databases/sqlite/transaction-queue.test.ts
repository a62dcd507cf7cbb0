import t from 'tap'
import { TransactionQueue } from '../../../lib/databases/sqlite/transaction-queue.js'

/** Returns a queue whose jobs append to a list, and whose transactions first throw `failures`. */
function queueWith(failures: unknown[], timeoutMs = 600_000) {
  const committed: string[][] = []
  const queue = new TransactionQueue<string[]>((work) => {
    if (failures.length > 0) throw failures.shift()
    const list: string[] = []
    const results = work(list)
    committed.push(list)
    return results
  }, timeoutMs)
  const append = (value: string): Promise<number> => queue.add((list) => list.push(value))
  return { queue, append, committed }
}

t.test('jobs share one transaction, which is retried while the database is locked', async (t) => {
  const { append, committed } = queueWith([{ errcode: 261 }, { code: 'SQLITE_BUSY_RECOVERY' }])
  t.same(await Promise.all([append('a'), append('b')]), [1, 2])
  t.same(committed, [['a', 'b']])
})

t.test('a job that throws fails alone, and the other jobs run again', async (t) => {
  const { queue, append, committed } = queueWith([])
  const jobs = [append('a'), queue.add(() => JSON.parse('{')), append('b')]
  t.match(await Promise.allSettled(jobs), [{ value: 1 }, { reason: SyntaxError }, { value: 2 }])
  t.same(committed, [['a', 'b']])
})

t.test('a job that has waited too long for the lock fails, and never runs', async (t) => {
  const { append, committed } = queueWith([{ code: 'SQLITE_BUSY' }], 0)
  await t.rejects(append('late'), {
    code: 'DEADLINE',
    message: /another connection holds the lock/,
  })
  await append('next')
  t.same(committed, [['next']])
})
