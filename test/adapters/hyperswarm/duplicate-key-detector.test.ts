import t from 'tap'
import { DuplicateKeyDetector } from '../../../lib/adapters/hyperswarm/duplicate-key-detector.js'

function instance(now: number, key: number = 1): DuplicateKeyDetector {
  return new DuplicateKeyDetector(new Uint8Array(64).fill(key), now)
}

t.test('only a later process with the same key supersedes a member', async (t) => {
  const own = instance(1_000)
  t.ok(own.isSuccessor(instance(2_000).ownRecord, 3_000))
  t.notOk(
    own.isSuccessor(own.ownRecord, 3_000),
    'the record of the member itself is not a successor',
  )
  t.notOk(own.isSuccessor(instance(500).ownRecord, 3_000), 'an earlier process is not a successor')
  t.notOk(
    own.isSuccessor(instance(9_000).ownRecord, 3_000),
    'a record from before the clock was set back is not a successor',
  )
  t.notOk(
    own.isSuccessor(instance(2_000, 2).ownRecord, 3_000),
    'a process with another key is not a successor',
  )
  t.notOk(own.isSuccessor(Buffer.alloc(3), 3_000), 'a malformed record is not a successor')
})

t.test('the records of peers are validated and bounded', async (t) => {
  const own = instance(1_000)
  const { ownRecord: record } = instance(2_000)
  own.swap('first', record)
  t.equal(own.swap('first', Buffer.alloc(3)), undefined)
  t.same(own.swap('first', record), record)
  for (let i = 0; i < 4_096; i++) own.swap(`peer-${i}`, record)
  t.equal(own.swap('first', record), undefined)
})
