import t from 'tap'
import { Cluster } from '../../../../lib/cluster/index.js'
import { Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import { ENTITY_SWEEPS } from '../../entities/entity-sweeps.js'
import { Journal } from '../../entities/journal.js'
import { findUnsettled, KEYS } from '../../entities/workload.js'
import { simulate } from '../../../../sim/index.js'
import { ENTITY_PLANTS } from '../../plants/entity-plants.js'
import { modulePlan, simulationOf } from '../../../../sim/runs/module-run.js'
import { tokenOf } from '../../../../sim/runs/outcome.js'
import { perform } from '../../../../sim/runs/perform.js'
import { decodeToken } from '../../../../sim/runs/token.js'
import { rounds } from '../../../support/rounds.js'
import { type Finding, passUntil, testBugs, violationOf } from './bug-search.js'
import {
  BUSY,
  killsDuring,
  MEMORY_RESTARTS,
  MEMORY_SPLIT,
  restart,
  scripted,
  SPLIT,
  sweepWith,
} from './situations.js'
import { registerSelfTests } from '../../register.js'

registerSelfTests()

// This test runs only a few seeds. `npm run test:soak` runs 2,000 seeds of each sweep.

for (const [name, { says }] of ENTITY_SWEEPS) {
  // A seed of the aged sweep takes several seconds, and the other three have their own test files.
  if (/aged|sequences|procedures|isolation/.test(name)) continue
  t.test(says, async (t) => {
    for (let seed = 1; seed <= rounds(6, 1); seed++) {
      t.equal(await violationOf(name, seed), undefined, `${name}, seed ${seed}`)
    }
  })
}

t.test('a repeated run and the replay of its token have the same trace', async (t) => {
  const name = 'entities-faults'
  const first = await perform(modulePlan(name, await simulationOf(name), 1), 1)
  const { plan, seed } = decodeToken(tokenOf(first))
  t.equal((await perform(first.plan, 1)).hash, first.hash, 'the repeated run has the same trace')
  t.equal((await perform(plan, seed)).hash, first.hash, 'the replay has the same trace')
})

t.test('the operator of a sweep also acts if the faults overtake a replacement', async (t) => {
  // Two of three hosts vanish during the replacements, so the store waits until the operator acts.
  const faults = [{ kind: 'power', atMs: 2_000, forMs: 500, nodes: [0, 1] }] as const
  const run = sweepWith(faults, { store: 'memory', hasFreshIds: true, agedAtMs: 6_000 })
  const forgets = t.capture(Cluster.prototype, 'forget', Cluster.prototype.forget)
  await passUntil(t, run, () => forgets().length > 0)
})

t.test('the faults of the aged sweep start after eleven minutes', async (t) => {
  const { faults, durationMs } = modulePlan('entities-aged', await simulationOf('entities-aged'), 1)
  t.ok(faults.length > 0)
  for (const { atMs } of faults) t.ok(atMs > 660_000 && atMs < durationMs, `${atMs} ms`)
})

t.test('the guarantee holds in an aged cluster', async (t) => {
  const aged = { store: 'memory', isGuaranteed: true, hasFreshIds: true, agedAtMs: 13_000 } as const
  t.equal(await violationOf(sweepWith([], aged), 1), undefined)
})

const PENDING_ALARM = scripted(async (world, service) => {
  const [{ node, journals }] = service.serving
  await node.run(() => service.workload.call(journals, 'remind'))
  await restart(world, service, [0, 1])
})
const SPLIT_AND_KILL = sweepWith(
  [
    { kind: 'reject', atMs: 1_500, forMs: 5_000, from: [0, 1], to: [2, 3], with: { ways: 'both' } },
    { kind: 'kill', atMs: 4_500, forMs: 2_000, nodes: [0] },
  ],
  { store: 'memory', members: 4, calls: 0 },
)
const INTERRUPTED_POSTS = killsDuring('post')
const LOST_SLOTS = sweepWith([{ kind: 'restart', atMs: 2_500, forMs: 200, nodes: [0, 1, 2] }], {
  store: 'memory',
  members: 4,
})

const FINDINGS: Readonly<Record<string, Finding>> = {
  'forgets-receipts': [INTERRUPTED_POSTS, /applied twice|has received/],
  'ignores-nested-arguments': [
    killsDuring('bill', 15),
    /has received the result of other arguments/,
  ],
  'repeats-changes': [BUSY, /plain-\d+ was charged \d times/],
  'responds-before-commit': [SPLIT, /not linearizable/],
  'trusts-cached-state': [SPLIT, /not linearizable/],
  'never-rolls-back': [BUSY, /took effect, although it failed/],
  'sends-before-commit': [SPLIT, /has received/],
  'renumbers-messages': [INTERRUPTED_POSTS, /has received/],
  'renumbers-nested-calls': [killsDuring('relay'), /relay-\d+ was applied twice/],
  'reuses-etags': [SPLIT, /not linearizable/],
  'never-polls': [PENDING_ALARM, /has not run|has received/],
  'commits-alone': [MEMORY_RESTARTS, /not linearizable/],
  'either-half-decides': [MEMORY_SPLIT, /were both decided/],
  'empties-unreachable-slots': [SPLIT_AND_KILL, /although a holder was running/],
  'hides-losses': [LOST_SLOTS, /not linearizable|its start is not stored/],
}

/** The bugs in the replication protocol that the sweeps must find, like the exhaustive search. */
const STORE_BUGS = [
  { name: 'commits-alone', finds: ['entities-restarts'] },
  { name: 'either-half-decides', finds: ['entities-faults'] },
  { name: 'empties-unreachable-slots', finds: ['entities-faults'] },
  { name: 'hides-losses', finds: ['entities-faults'] },
]

testBugs([...ENTITY_PLANTS, ...STORE_BUGS], FINDINGS)

t.test('an alarm that was committed twice is reported, unless its slot was lost', async (t) => {
  const states = KEYS.map((_, idleAlarms) => Object.assign(new Journal().state, { idleAlarms }))
  t.match(
    findUnsettled(states, () => false),
    /"bob" has committed an alarm that was not set/,
  )
  t.equal(
    findUnsettled(states, (key) => key !== 'ann'),
    undefined,
  )
})

class Counter extends Entity {
  state = { count: 0 }
  add(): number {
    return ++this.state.count
  }
}

t.test(
  'the survivor of two members continues if a new id takes over the port immediately',
  async (t) => {
    await simulate({ nodes: 2 }, async (world) => {
      const open = async (index: number, id: string) => {
        const cluster = await world.join(index, { id })
        const options = { store: memoryStore(), timeoutMs: 10_000, ring: { slots: 4 } }
        const type = world.node(index).run(() => entities(cluster, 'counter', Counter, options))
        return () => world.node(index).run(() => type.get('key').add())
      }
      await open(0, 'a')
      const add = await open(1, 'b')
      await add()
      world.kill(0)
      await open(0, 'c')
      t.equal(await add(), 2)
    })
  },
)

t.test('a member that joins without gaining a slot becomes ready', async (t) => {
  await simulate({ nodes: 5 }, async (world) => {
    for (let index = 0; index < world.nodes; index++) {
      const cluster = await world.join(index)
      world
        .node(index)
        .run(() =>
          entities(cluster, 'counter', Counter, { store: memoryStore(), ring: { slots: 1 } }),
        )
      await world.sleep(5_000)
      t.same(cluster.readiness(), { ready: true, reasons: [] }, cluster.id)
    }
  })
})
