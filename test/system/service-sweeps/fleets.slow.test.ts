import t from 'tap'
import { sweep } from './sweep-process.js'

// The short form of `npm run test:soak -- fleets`.

const FLEET = {
  seed: 1,
  members: 16,
  nodes: 48,
  zones: 'three',
  podsPerMachine: 2,
  ids: 'long',
  latencyMs: 0.5,
  bootMs: 500,
  pauseMs: 0,
  faultAfterMs: 1_500,
  faultMs: 8_000,
  uses: ['keys'],
  steps: [],
}
const ringOf = (slots, mode = 'available') => {
  return { slots, mode, hasState: true, hasWorkers: true, stopMs: 200 }
}
const typeOf = (store) => ({ slots: 256, mode: 'available', store })

const PLANS = {
  'no bystander takes the slots that leavers have handed off': {
    members: 20,
    uses: ['keys', 'loss'],
    rings: [ringOf(2_048)],
    steps: ['halving'],
  },
  'the loss of a zone fails no call': {
    members: 18,
    // The requests for the lost slots are retried throughout the wait, which is costly to simulate.
    rings: [{ ...ringOf(256), hangMs: 4_000 }, typeOf('database')],
    fault: 'lost zone',
  },
  'the loss of a zone during a rollout loses no entity, and logs no crash loop': {
    rings: [typeOf('memory')],
    steps: ['rollout'],
    fault: 'lost zone',
  },
  'every pod keeps its state through a brief partition of a zone': {
    rings: [ringOf(256), ringOf(256, 'majority')],
    fault: 'partition',
  },
  'a ring with leases survives the drain of a zone': {
    rings: [ringOf(256, 'lease')],
    steps: ['zone drain'],
  },
  'a late single seed, immediate returns and slow withdrawals lose no state': {
    rings: [ringOf(256)],
    onlySeed: 3,
    seedDelayMs: 8_000,
    steps: ['restarts in place', 'withdrawal'],
  },
}

for (const [title, plan] of Object.entries(PLANS)) {
  t.test(title, async (t) => {
    const { code, output } = await sweep('fleets', JSON.stringify({ ...FLEET, ...plan }))
    t.equal(code, 0, output)
  })
}
