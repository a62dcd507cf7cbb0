import t from 'tap'
import { describeRow } from '../../../lib/entities/operations/entity-details.js'
import { applyEdit } from '../../../lib/entities/operations/record-edit.js'
import { type Repair, editOf } from '../../../lib/entities/operations/repair.js'
import { rowOf } from '../../../lib/entities/records/entity-record.js'

const NOW = 1_000_000
const rowWith = (members: object): { etag: string; data: string } => {
  return { etag: 'e', data: JSON.stringify({ format: 1, version: 1, receipts: [], ...members }) }
}

/** Returns the record that the first attempt of a repair writes, if it writes one. */
function applyRepair(repair: Repair, row: ReturnType<typeof rowWith>, wallMs: number) {
  const { record, isDirty } = applyEdit(
    {
      ...editOf(
        { queue: undefined },
        repair,
        (message) => ({ ...message, type: 't', key: 'k', caller: 'c', seq: 1 }),
        () => [],
      ),
      isRepeated: false,
    },
    row,
    wallMs,
  )
  return isDirty ? record : undefined
}

t.test('a retry brings forward only an alarm that has failed', async (t) => {
  const retry = (alarm: object): unknown => {
    return applyRepair({ id: 'r', action: 'retry' }, rowWith({ alarm }), NOW)?.alarm
  }
  t.same(retry({ at: NOW + 5, failures: 2 }), { at: NOW, failures: 2 })
  t.same(retry({ at: NOW - 5 }), { at: NOW - 5 })
  t.equal(retry({ at: NOW + 5 }), undefined)
})

t.test('an unedited state keeps its old version, unless the repair gives a version', async (t) => {
  const versionAfter = (state: string, isVersionGiven: boolean): unknown => {
    const repair = { id: 'r', action: 'replace', state, version: 2, isVersionGiven } as const
    return applyRepair(repair, rowWith({ state: 25 }), NOW)?.version
  }
  t.same(
    [versionAfter('25', false), versionAfter('25', true), versionAfter('2500', false)],
    [1, 2, 2],
  )
})

t.test('a repeated repair keeps the state that a call has written in between', async (t) => {
  const repair = { id: 'r', action: 'delete' } as const
  const deleted = applyRepair(repair, rowWith({ state: 1 }), NOW)!
  t.equal(deleted.state, '')
  const later = rowOf({ ...deleted, state: '2' }, 'later')!
  t.equal(applyRepair(repair, later, NOW)?.state, '2')
  t.equal(applyRepair({ ...repair, id: 'other' }, later, NOW)?.state, '')
})

t.test(
  'a state that no response could contain is shown as unreadable, and is deleted',
  async (t) => {
    const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`
    const rowWithState = (text: string) => {
      return { etag: 'e', data: rowWith({ state: 'TEXT' }).data.replace('"TEXT"', text) }
    }
    t.notOk(describeRow(rowWithState(nested(500))).unreadable)
    t.notOk(describeRow(rowWith({ encoded: nested(501) })).unreadable)
    for (const [text, reason] of [
      [nested(501), /nested more than 500 levels/],
      [`"${'x'.repeat(2 ** 22)}"`, /has 4194306 bytes/],
    ] as const) {
      t.match(describeRow(rowWithState(text)).unreadable?.reason, reason)
      t.equal(applyRepair({ id: 'r', action: 'delete' }, rowWithState(text), NOW)?.state, '')
    }
  },
)
