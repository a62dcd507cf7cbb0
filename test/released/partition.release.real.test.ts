import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../support/children.js'
import { withoutNamespaces } from '../support/namespace.js'
import { startLan } from '../system/faulty-member/lan.js'
import { built, PREVIOUS_RELEASE } from './releases.js'

// Releases can differ in which owner defends a slot, but a conflict between them must still end.

/** The time in which the guarantees page promises one owner after a partition. */
const AGREEMENT_MS = 20_000
const SLOTS = Array.from({ length: 32 }, (_, slot) => slot)
const PARTITIONS = [
  ['the releases are separated', [0, 2], 10_000],
  ['each side has both releases', [0, 1], 10_000],
  ['a member of the previous release is offline', [0], 3_500],
  ['a member of this build is offline', [1], 3_500],
]
const skip = withoutNamespaces()

t.test('every slot has one owner after a partition', { skip }, async (t) => {
  const optionsOf = (index) => ({
    build: index % 2 === 0 ? built(PREVIOUS_RELEASE) : undefined,
    protocol: { flapDamping: false },
    // By default, the members of this build would take over no slot in such brief partitions.
    carryOptions: { minorityWaitMs: 0 },
  })
  const lan = await startLan(t, { nodes: 4, services: ['carry'], optionsOf })
  const owned = async () =>
    (await lan.counts()).flatMap((counts) => Object.keys(counts).map(Number))
  for (const [title, side, durationMs] of PARTITIONS) {
    const heal = lan.partition(side)
    await sleep(durationMs)
    if (side.length > 1) t.ok((await owned()).length > SLOTS.length, 'slots have two owners')
    heal()
    await sleep(AGREEMENT_MS)
    t.strictSame(
      (await owned()).toSorted((a, b) => a - b),
      SLOTS,
      title,
    )
  }
})
