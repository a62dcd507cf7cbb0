import t from 'tap'
import { ClaimSync } from '../../../../lib/rings/ownership/claims/claim-sync.js'
import { HeldCopies } from '../../../../lib/rings/ownership/claims/held-copies.js'
import { OutgoingHandoffs } from '../../../../lib/rings/ownership/handoff/outgoing-handoffs.js'
import { SlotHolder } from '../../../../lib/rings/ownership/handoff/slot-holder.js'
import { TakeoverInquiry } from '../../../../lib/rings/ownership/takeover/takeover-inquiry.js'
import { CLAIM_BOUNDS } from '../../command/explore-command.js'
import { OwnershipModel } from '../../exhaustive/ownership-model.js'
import { searchAll } from '../../exhaustive/search.js'
import { injectBug } from '../../plants/index.js'

const CALM = { steps: 3, lost: 0, doubled: 0, late: 0, disasters: 0 }
const once = { most: 40_000 }

// This test explores only part of the state space. `npm run test:soak -- rounds` runs the complete
// search.
t.test('slot ownership is safe under many interleavings of events', async (t) => {
  const rough = { steps: 4, lost: 1, doubled: 1, late: 1, disasters: 1 }
  const { failure, depth } = searchAll(new OwnershipModel(rough), { ...once, most: 8_000 })
  t.equal(failure, undefined)
  t.ok(depth > 5)
})

t.test('the model reports a term that is lower than an earlier one', async (t) => {
  const model = new OwnershipModel(CALM)
  t.equal(model.broken(model.start), undefined)
  const later = { ...model.copy(model.start), lastTerm: 2n ** 62n }
  t.match(model.broken(later), /^R7: a owns the slot with ownership term/)
})

for (const [situation, prototype, rule, violation] of [
  ['opening', ClaimSync.prototype, 'assignFirstOwners', /^R8/],
  ['return', TakeoverInquiry.prototype, 'delays', /^R8/],
  ['generation', SlotHolder.prototype, 'inherit', /^a owns the slot without its state/],
  ['withdrawal', TakeoverInquiry.prototype, 'delays', /^c owns the slot without its state/],
  ['deferral', OutgoingHandoffs.prototype, 'defer', /^a plans a handoff that it has deferred/],
] as const) {
  t.test(`the situation "${situation}" is safe, but only with ${rule}`, async (t) => {
    const search = () =>
      searchAll(new OwnershipModel(CLAIM_BOUNDS[situation], situation), { most: 4_000 })
    t.equal(search().failure, undefined)
    t.capture(prototype as any, rule, () => false)
    t.match(search().failure?.what, violation)
  })
}

const searchPartition = () =>
  searchAll(new OwnershipModel({ ...CALM, steps: 1, lost: 1 }, 'partition'), once)

t.test('two owners agree on the copy that survives a partition', async (t) => {
  t.match(searchPartition(), { complete: true, failure: undefined })
})

for (const [verdict, violation] of [
  ['won', /^. outbids the copy that must remain/],
  ['lost', /^the copy that must remain is discarded/],
] as const) {
  t.test(`the search fails if both owners believe that they have ${verdict}`, async (t) => {
    t.capture(HeldCopies.prototype, 'compare', function (now, slots) {
      return { won: [], lost: [], [verdict]: this.group(now, slots) }
    })
    t.match(searchPartition().failure?.what, violation)
  })
}

t.test('the search reaches the retry of a deferred handoff', async (t) => {
  const model = new OwnershipModel(CLAIM_BOUNDS.deferral, 'deferral')
  model.broken = ({ members, remaining }) =>
    remaining.stuck === 0 && members.b.heldSlots.has(0) ? 'moved' : undefined
  t.equal(searchAll(model, once).failure?.what, 'moved')
})

for (const [plant, bounds] of Object.entries({
  'votes-for-all': { ...CALM, disasters: 1 },
  'rights-without-end': { ...CALM, steps: 5, disasters: 1 },
  'takes-before-it-is-given': { ...CALM, steps: 4 },
})) {
  t.test(`the exhaustive search detects the injected bug ${plant}`, async (t) => {
    t.teardown(injectBug(plant))
    const { failure } = searchAll(new OwnershipModel(bounds), once)
    t.ok(failure, String(failure?.path.join(' · ')))
  })
}
