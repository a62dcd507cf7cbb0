import t from 'tap'
import {
  HOLD_MS,
  OpenTurn,
  mustWait,
  startHolds,
} from '../../../lib/entities/records/open-turns.js'

const NOW = 1_000_000

function interrupt(record, id: string): OpenTurn {
  const turn = new OpenTurn(record, id, NOW)
  turn.add('charge', NOW + 60_000)
  return turn
}

t.test('two interrupted turns do not wait for each other', async (t) => {
  const record: any = { receipts: [] }
  for (const id of ['turn:a', 'turn:b']) interrupt(record, id)
  t.same(
    ['turn:a', 'turn:b', 'turn:c'].map((id) => mustWait(record, id, NOW)),
    [false, false, true],
  )
})

for (const [how, endHold] of Object.entries({
  failed: (_record, turn) => turn.endHold(),
  'come too late': (record) => startHolds(record, NOW - HOLD_MS),
})) {
  t.test(`a repetition that has ${how} does not overtake a newly interrupted turn`, async (t) => {
    const record: any = { receipts: [] }
    endHold(record, interrupt(record, 'turn:old'))
    t.equal(mustWait(record, 'turn:old', NOW), false)
    interrupt(record, 'turn:new')
    t.same([mustWait(record, 'turn:old', NOW), mustWait(record, 'turn:new', NOW)], [true, false])
    startHolds(record, NOW)
    t.equal(mustWait(record, 'turn:old', NOW + HOLD_MS), false)
  })
}
