import t from 'tap'
import { Primary } from '../../../../lib/entities/stores/replication/primary.js'
import { TableRows } from '../../../../lib/entities/stores/replication/table-rows.js'

t.test('a primary without followers has no batches', async (t) => {
  const primary = new Primary('a', new TableRows(0), [])
  t.same([primary.hasBatches, primary.takeBatches({ roomOn: () => () => Infinity })], [false, []])
})
