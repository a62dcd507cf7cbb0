import t from 'tap'
import { MemoryAccount } from '../../../../lib/base/load/memory-account.js'
import { OutputLogs } from '../../../../lib/entities/tasks/output/output-log.js'

t.test('the largest log of any type gives way at the budget of the process', async (t) => {
  const memory = new MemoryAccount()
  memory.override(3_334)
  const types = [new OutputLogs(memory), new OutputLogs(memory)]
  const [large, small] = types.map((logs) => logs.acquire('run'))
  for (let at = 0; at < 8; at++) large.add(`${at}`.repeat(68))
  small.add(Uint8Array.of(1))
  large.add('after the gap')
  t.same([large.messages.map(([first]) => first), large.count], [['0', '1'], 9])
  t.same([small.messages.length, memory.outputBytes], [1, 457])
  types[0].release(types[0].acquire('run'))
  t.equal(memory.outputBytes, 457, 'a log is kept for its last user')
  types[0].release(large)
  types[1].close()
  t.equal(memory.outputBytes, 0)
})
