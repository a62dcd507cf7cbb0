import { MemberDirectory, NO_MEMBER, type MemberIndex } from '../../../lib/membership/core/index.js'
import { endpointAt } from '../../../sim/world/address-table.js'
import { SharedMemberTable } from '../../../sim/world/shared-member-table.js'
import { MembershipViewStorage } from '../../../sim/world/membership-view-storage.js'
import t from 'tap'

t.test('shared member tables behave like separate tables', async (t) => {
  const directory = new MemberDirectory(true)
  const endpoints = [0, 1, 2].map(endpointAt)
  for (const id of ['a', 'b', 'c']) directory.enterId(id)
  const views = new MembershipViewStorage(3, directory)
  views.begin(endpoints, 40)
  const tables = [0, 1, 2].map((observer) => new SharedMemberTable(views, observer, 3, 4))
  const [one, two, three] = tables
  const b = 1 as MemberIndex
  const place = { endpointOffset: 0, endpointLength: 6, metaOffset: 6, metaLength: 2 }
  const address = { ...place, degraded: 0 }
  const bytes = Uint8Array.of(10, 9, 9, 9, 31, 10, 1, 2)
  t.equal(views.disputes, 0)
  one.setAddress(b, 11, address, bytes)
  one.setWord(b, 44)
  t.equal(views.disputes, 1)
  t.same([one.word(b), two.word(b)], [44, 40])
  t.same([one.endpoint(b), two.endpoint(b)], ['10.9.9.9:7946', endpoints[1]])
  t.same([one.addressIncarnation(b), two.addressIncarnation(b)], [11, 10])
  t.same([...one.meta(b)], [1, 2])
  t.ok(one.sameEndpoint(b, bytes, 0, 6))
  t.notOk(one.sameEndpoint(b, bytes, 0, 5))
  t.notOk(two.sameEndpoint(b, bytes, 0, 6))
  t.equal(one.copyEndpoint(b, new Uint8Array(20), 3), 9)
  t.equal(one.endpointLength(b), 6)
  two.setAddress(b, 11, address, bytes)
  two.setWord(b, 44)
  three.setWord(b, 44)
  t.equal(views.disputes, 1, 'one table still has the old address')
  three.setAddress(b, 11, address, bytes)
  t.equal(views.disputes, 0)
  t.equal(three.endpoint(b), '10.9.9.9:7946')
  // When the only observer with the newest status retires, the remaining observers agree.
  one.setWord(b, 48)
  views.retire(0)
  views.retire(0)
  t.equal(views.disputes, 0)
  // The observers forget a member one at a time. Then a new member is added, which makes the arrays
  // grow.
  two.remove(b)
  t.ok(three.has(b))
  t.notOk(two.has(b))
  three.remove(b)
  t.equal(views.disputes, 0)
  t.equal(two.findId('b'), NO_MEMBER)
  t.equal(two.findId('nobody'), NO_MEMBER)
  t.equal(two.find(Buffer.from('c'), 0, 1), 2)
  t.equal(two.find(Buffer.from('x'), 0, 1), NO_MEMBER)
  two.add(b)
  two.setWord(b, 52)
  t.equal(two.endpoint(b), '')
  const d = directory.enterId('d')
  t.notOk(two.has(d))
  two.add(d)
  t.equal(two.endpoint(d), '', 'the endpoint is empty until it is set')
  two.remove(d)
  three.add(d)
  three.remove(d)
  t.equal(
    two.find(Buffer.from('d'), 0, 1),
    NO_MEMBER,
    'a member that is only in the directory is not found',
  )
  t.equal(two.findId('d'), NO_MEMBER)
  two.add(d)
  two.setWord(d, 4)
  two.setAddress(d, 1, { ...address, metaLength: 1 }, bytes)
  two.setAddress(d, 1, { ...address, endpointOffset: 1, metaLength: 0 }, bytes)
  two.setAddress(d, 1, { ...address, metaLength: 1 }, bytes)
  two.setAddress(d, 1, { ...address, metaLength: 0 }, bytes)
  t.ok(two.full)
  t.same([two.id(d), two.hash(d), two.hashHigh(d)], ['d', directory.hash(d), directory.hashHigh(d)])
  t.equal(two.endpoint(d), '10.9.9.9:7946')
  two.setWord(b, 56)
  two.setWord(b, 53)
  t.equal(two.word(b), 53)
  // Only one observer knew these members. When it retires, the remaining observers agree that the
  // members are unknown.
  views.retire(1)
  t.notOk(three.has(b))
  t.equal(views.disputes, 0)
})
