import t from 'tap'
import { describeOwners } from '../../../lib/base/status/key-owner.js'

const owned = { key: '7', slot: 3, owner: 'a', endpoint: '127.0.0.1:7946', confidence: 'settled' }
const sentence = 'a at 127.0.0.1:7946 owns key "7" in slot 3 (settled)'

t.test('the description of a key names its slot, its owner and the confidence', async (t) => {
  t.same(describeOwners(owned), [sentence])
})

t.test('a key that can be read as an integer has a sentence for each reading', async (t) => {
  t.same(describeOwners({ ...owned, asInteger: { key: 7, slot: 9 } }), [
    sentence,
    'no member owns the integer key 7 in slot 9',
  ])
})
