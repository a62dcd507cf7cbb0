import t from 'tap'
import { OwnershipProtocol } from '../../../../lib/rings/ownership/index.js'
import { deaf, enrolled, ONE_VOTER, rollOf } from '../helpers.js'

/** Returns the member `a` of a new ring with `count` other members, and the messages that it sends. */
function founderAmong(count) {
  const sent = []
  const host = { ...deaf, send: (to, message) => void sent.push({ to, ...message }) }
  const others = Array.from({ length: count }, (_, at) => `b${at}`)
  const view = rollOf(['a', ...others].map((id) => enrolled(id)))
  const options = { ...ONE_VOTER, mode: 'available', voters: [] }
  const own = { id: 'a', incarnation: 1, slots: 16, options, now: 0 }
  const machine = new OwnershipProtocol({ host, work: host, view, ...own })
  machine.membersChanged(0)
  const parts = machine.claims.digest()
  for (const from of others) {
    machine.receive(0, from, { kind: 'digest', informed: false, asks: false, parts, voters: 0 })
  }
  return { machine, sent }
}

t.test('a member notifies its unsynced peers of its sync only if there are few', async (t) => {
  const notified = (count) => founderAmong(count).sent.filter(({ informed }) => informed).length
  t.same([1, 8, 9, 100].map(notified), [1, 8, 0, 0])
})

t.test('a member gossips a claim ln n + 4 times, or less in a small ring', async (t) => {
  const sends = (count) => {
    const { machine, sent } = founderAmong(count)
    const slot = [...Array(16).keys()].find((one) => !machine.heldSlots.has(one))
    const claim = { holder: 'b0', term: machine.claims.term(slot) + (1n << 40n), slots: [slot] }
    for (let now = 10; now < 1_000; now += 10) {
      // Receiving the claim again does not restart its gossip.
      machine.receive(now, 'b0', { kind: 'claims', claims: [claim] })
      machine.tick(now)
    }
    return sent.filter(({ claims }) => claims?.some(({ term }) => term === claim.term)).length
  }
  t.same([2, 30, 300].map(sends), [5, 8, 10])
})
