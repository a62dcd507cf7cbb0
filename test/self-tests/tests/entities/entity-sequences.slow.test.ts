import t from 'tap'
import { RingPeers } from '../../../../lib/cluster/rings/ring-peers.js'
import { ExitVerifier } from '../../../../lib/membership/conversations/exit-verifier.js'
import { ClusterEvents } from '../../entities/cluster-events.js'
import { sequenceCheck } from '../../entities/entity-sweeps.js'
import { JournalService } from '../../entities/journal-service.js'
import { PAIRS, sequencePlan } from '../../entities/sequence-plan.js'
import { simulate } from '../../../../sim/index.js'
import { rounds } from '../../../support/rounds.js'
import { passUntil, violationOf } from './bug-search.js'

// `npm run test:soak -- entities-sequences` runs every pair.

const NAME = 'entities-sequences'

t.test('the seeds enumerate every pair once, and continue with triples', async (t) => {
  const plans = Array.from({ length: PAIRS }, (_, index) => sequencePlan(index + 1))
  t.equal(new Set(plans.map((plan) => JSON.stringify(plan))).size, PAIRS)
  t.equal(new Set(plans.map(({ events }) => String(events.map(({ kind }) => kind)))).size, 11 * 11)
  t.equal(sequencePlan(PAIRS + 1).events.length, 3)
})

t.test('no pair of ordinary events loses a write silently or leaves the store stuck', async (t) => {
  for (let seed = 1; seed <= rounds(50, 5); seed++) {
    t.equal(await violationOf(NAME, seed), undefined, `seed ${seed}`)
  }
  t.equal(await violationOf(NAME, PAIRS + 1), undefined, 'a sequence of three events passes')
})

t.test('two survivors find the members that have replaced the majority', async (t) => {
  const events = [
    { kind: 'partition', side: 'minority', timing: 'after' },
    { kind: 'replacement', side: 'majority', timing: 'during' },
  ] as const
  const run = sequenceCheck(() => ({ members: 5, lowest: 'minority', events }))
  const searches = t.capture(RingPeers.prototype, 'contactSeeds', RingPeers.prototype.contactSeeds)
  await passUntil(t, run, () => searches().length > 0)
})

/** Returns the violation of the first pair that consists of two kinds of events and has one. */
async function findViolation(kinds: string, members: number, plant?: string): Promise<string> {
  for (let seed = 1; seed <= PAIRS; seed++) {
    const plan = sequencePlan(seed)
    if (plan.members !== members || String(plan.events.map(({ kind }) => kind)) !== kinds) continue
    const violation = await violationOf(NAME, seed, plant)
    if (violation !== undefined) return violation
  }
  return 'no violation'
}

t.test('a leave during a partition passes', async (t) => {
  const seeds = Array.from({ length: PAIRS }, (_, index) => index + 1)
  const seed = seeds.find((one) => {
    const { members, events } = sequencePlan(one)
    return members === 3 && String(events.map(({ kind }) => kind)) === 'partition,leave'
  })
  t.equal(await violationOf(NAME, seed!), undefined)
})

t.test('a process that does not leave within the grace period is killed', async (t) => {
  await simulate({ nodes: 1, checks: false }, async (world) => {
    const plan = { members: 1, backups: 1, isGuaranteed: false, hasFreshIds: false }
    const service = new JournalService(world, { ...plan, store: 'memory' })
    const events = new ClusterEvents(world, service)
    await world.node(0).run(() => service.serve(world.node(0)))
    world.stall(0, 60_000)
    await events.apply('leave', [0], async () => {})
    t.equal(events.abruptEnds, 1)
    t.notOk(world.node(0).up)
  })
})

t.test('a leave ignores a process that has ended, or that ends during the leave', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const plan = { members: 2, backups: 1, isGuaranteed: false, hasFreshIds: false }
    const events = new ClusterEvents(world, new JournalService(world, { ...plan, store: 'memory' }))
    await world.joinAll()
    world.kill(0)
    await events.apply('leave', [0], async () => {})
    const left = events.apply('leave', [1], async () => {})
    world.kill(1)
    await left
    t.equal(events.abruptEnds, 0)
  })
})

t.test('a one-way cut takes either direction', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const plan = { members: 2, backups: 1, isGuaranteed: false, hasFreshIds: false }
    const events = new ClusterEvents(world, new JournalService(world, { ...plan, store: 'memory' }))
    const cuts = t.capture(world, 'cut', () => () => {})
    for (let i = 0; i < 12; i++) await events.apply('one-way cut', [0], async () => {})
    t.same(new Set(cuts().map(({ args }) => String(args))), new Set(['0,1', '1,0']))
  })
})

t.test('the pairs find a loss that is not reported', async (t) => {
  t.match(await findViolation('pause,kill', 2, 'trusts-unheard-voters'), /not linearizable/)
})

t.test('the pairs find a store that waits although it has seen the exit', async (t) => {
  t.capture(ExitVerifier.prototype, 'closed')
  t.match(await findViolation('hang and exit,scale up', 2), /have not become ready.*no quorum/)
})

t.test('a process can find another if it knows it, or if the network has been calm', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const plan = { members: 2, backups: 1, isGuaranteed: false, hasFreshIds: false }
    const service = new JournalService(world, { ...plan, store: 'memory' })
    for (const index of [0, 1]) await world.node(index).run(() => service.serve(world.node(index)))
    await world.until(() => service.isRepaired, 10_000)
    const [first, second] = service.processes
    const end = service.disturbances.begin(world.now, true)
    t.ok(first.canFind(second), 'the other process is a known member')
    world.partition([[0], [1]])
    await world.sleep(10_000)
    end(world.now)
    t.notOk(first.canFind(second), 'the disturbance has only just ended')
    await world.sleep(7_000)
    t.ok(first.canFind(second), 'the members have had the time to meet')
  })
})
