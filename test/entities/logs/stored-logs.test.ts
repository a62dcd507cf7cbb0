import t from 'tap'
import { rowOf } from '../../../lib/entities/records/entity-record.js'
import { parseRecord, salvageLogs } from '../../../lib/entities/records/record-parser.js'

const LOG = {
  id: 'Vq3n_Lw0aZ7c',
  from: 1,
  to: 3,
  start: 4,
  firstPageEnd: 6,
  tailStart: 9,
  tail: ['"tea"'],
  deletions: [{ id: 'm5Zt0q1Xb8Ka', from: 0, to: 2, at: 5_000 }],
}

const recordWith = (logs: unknown, format = 2): string => {
  return JSON.stringify({ format, version: 1, receipts: [], logs, state: {} })
}

t.test('only a record that has a log is written in format 2', async (t) => {
  const data = recordWith({ lines: LOG })
  t.same(rowOf(parseRecord(data), 'e'), { etag: 'e', data, wakeAt: 5_000 })
  t.equal(rowOf(parseRecord(recordWith({})), 'e')?.data, recordWith(undefined, 1))
})

t.test('a record with an invalid log is damaged', async (t) => {
  const changes: readonly object[] = [
    { id: 'a/b' },
    { id: 7 },
    { from: 4 },
    { to: '3' },
    { start: 11 },
    { tailStart: -1 },
    { firstPageEnd: 10 },
    { from: 3 },
    { tail: [1] },
    { deletions: undefined },
    { deletions: [{ id: 'a', from: 0 }] },
    { deletions: [{ id: 'a', from: 0, to: 1, at: 'soon' }] },
  ]
  const invalid = [null, [], 'lines', { lines: null }]
  for (const logs of [...invalid, ...changes.map((one) => ({ lines: { ...LOG, ...one } }))]) {
    t.throws(() => parseRecord(recordWith(logs)), /"logs" is missing or invalid/)
    t.equal(salvageLogs(recordWith(logs)), undefined)
  }
  const stateless = recordWith({ lines: LOG }).replace(',"state":{}', '')
  t.throws(() => parseRecord(stateless), /it has a log, but no "state"/)
  t.same(salvageLogs(stateless), { lines: LOG })
  t.equal(salvageLogs(recordWith({ lines: LOG }, 3)), undefined, 'a newer format is not guessed at')
})
