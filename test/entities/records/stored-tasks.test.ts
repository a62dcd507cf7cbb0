import t from 'tap'
import { normalizeRecord } from '../../../lib/entities/records/record-normalizer.js'

const TASK = { id: 'a', args: ['1'], startedAt: 5, attempt: 1 }
const ended = (id: string, outcome: unknown): object => ({ ...TASK, id, outcome })
const recordOf = (job: unknown, members: object = { state: 0 }): string => {
  return JSON.stringify({ format: 2, version: 1, receipts: [], tasks: { job }, ...members })
}

t.test('a record with tasks is kept as it is, and is always due', async (t) => {
  const data = recordOf([
    { ...ended('b', { status: 'completed', result: '2' }), failures: 1, caller: 'c', seq: 1 },
    ended('c', { status: 'failed', error: { name: 'Error', message: 'no' } }),
    ended('d', { status: 'stopped' }),
    ended('e', { status: 'replaced' }),
    { ...TASK, run: 'r', crashes: 2, retryAt: 9 },
  ])
  t.same(normalizeRecord(data), { data, wakeAt: 0, stateVersion: 1 })
})

t.test('invalid tasks make a record damaged', async (t) => {
  const fields = ['id', 'args', 'startedAt', 'attempt', 'run', 'crashes', 'failures', 'retryAt']
  const outcomes = [null, { status: 'other' }, { status: 'completed' }, { status: 'failed' }]
  const lists = [
    TASK,
    [],
    [null],
    [TASK, { ...TASK, id: 'b' }],
    [ended('a', { status: 'stopped' }), TASK],
    [{ ...TASK, caller: 'c' }],
    ...fields.map((name) => [{ ...TASK, [name]: -1 }]),
    ...outcomes.map((outcome) => [ended('a', outcome)]),
  ]
  for (const list of lists) {
    t.throws(() => normalizeRecord(recordOf(list)), /"tasks" is missing or invalid/)
  }
  t.throws(() => normalizeRecord(recordOf([TASK], {})), /"state" is missing/)
  t.throws(() => normalizeRecord(recordOf([{ ...TASK, args: ['{'] }])), /an argument of a task/)
  const result = ended('a', { status: 'completed', result: '{' })
  t.throws(() => normalizeRecord(recordOf([result])), /the result of a task is not valid JSON/)
})
