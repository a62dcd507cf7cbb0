import t from 'tap'
import { ReplicaDriver } from '../../../../lib/entities/stores/memory/replica-driver.js'
import { TableRoom } from '../../../../lib/entities/stores/memory/table-room.js'
import { ParcelService, TYPES } from '../../entities/memory/parcel-service.js'
import { simulate } from '../../../../sim/index.js'
import { replace } from '../../plants/plant.js'
import { modulePlan, simulationOf } from '../../../../sim/runs/module-run.js'
import { perform } from '../../../../sim/runs/perform.js'
import { registerSelfTests } from '../../register.js'

registerSelfTests()

const SWEEP = 'entities-memory'

async function violationsOf(seed: number): Promise<string[]> {
  const { violations } = await perform(modulePlan(SWEEP, await simulationOf(SWEEP), seed), seed)
  return violations.map(({ what }) => what)
}

/** Returns whether one of the first seeds has the violation. */
async function finds(violation: RegExp): Promise<boolean> {
  for (let seed = 1; seed <= 20; seed++) {
    if ((await violationsOf(seed)).some((what) => violation.test(what))) return true
  }
  return false
}

// The soak runs 300 seeds.
for (const seed of [1, 2]) {
  t.test(`${SWEEP} passes with the seed ${seed}`, async (t) => {
    t.same(await violationsOf(seed), [])
  })
}

t.test(`${SWEEP} fails if backups ignore the limits`, async (t) => {
  t.teardown(replace(TableRoom, 'roomOf', () => () => Infinity))
  t.ok(await finds(/would have run out of memory/))
})

t.test(`${SWEEP} fails if a last copy gets no more room than a backup`, async (t) => {
  t.teardown(
    replace(TableRoom, 'roomOf', (roomOf) => {
      return function (name, _isLastCopy, hasStarted) {
        return roomOf.call(this, name, false, hasStarted)
      }
    }),
  )
  t.ok(await finds(/although the other hosts had room/))
})

t.test('copies stop at the limit of a new host whose own requests do not arrive', async (t) => {
  t.teardown(replace(ReplicaDriver, 'sendNotes' as never, () => (() => {}) as never))
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const service = new ParcelService(world)
    const { types } = await service.start(100_000_000)
    await service.start(100_000_000)
    const writes = TYPES.flatMap((type) => {
      return Array.from({ length: 400 }, (_, key) => {
        return world.node(0).run(() => types[type].get(`${key}`).put(5_000))
      })
    })
    await Promise.all(writes)
    const { cluster, limitBytes } = await service.start(1_000_000)
    let mostBytes = 0
    for (const endsAt = world.now + 3_000; world.now < endsAt; await world.sleep(2))
      mostBytes = Math.max(mostBytes, cluster.memory.storedBytes)
    const share = mostBytes / limitBytes
    t.ok(share > 0.8 && share < 1.1, `the host has stored ${share} times its limit`)
  })
})
