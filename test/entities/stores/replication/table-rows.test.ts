import t from 'tap'
import { TableRows } from '../../../../lib/entities/stores/replication/table-rows.js'

t.test('empty slots share one object, which never receives a row', async (t) => {
  let storedBytes = 0
  const table = new TableRows(3, { chargeStored: (bytes) => void (storedBytes += bytes) })
  for (const key of ['a', 'b']) table.put(1, key, { etag: '1', data: key })
  const sizes = () => table.slots.map(({ size }) => size)
  t.same([sizes(), new Set(table.slots).size], [[0, 2, 0], 2])
  t.equal(storedBytes, table.slots[1].bytes)
  table.clear(1)
  t.same([sizes(), new Set(table.slots).size, storedBytes], [[0, 0, 0], 1, 0])
})
