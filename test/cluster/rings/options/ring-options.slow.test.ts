import { PlacementUpdater } from '../../../../lib/cluster/rings/driver/placement-updater.js'
import { votersAsText } from '../../../../lib/cluster/rings/options/ring-settings.js'
import type { GyreError } from '../../../../lib/base/error.js'
import type { ClusterRingOptions } from '../../../../lib/index.js'
import { RingMembers } from '../../../../lib/rings/ownership/index.js'
import { Ring } from '../../../../lib/rings/placement/index.js'
import { systemRuntime } from '../../../../lib/runtime/index.js'
import { simulate } from '../../../../sim/index.js'
import { counts, withRings } from '../with-rings.js'
import t from 'tap'

// Tests ring options on complete clusters that run in virtual time.

t.test('every member can look up owners, but only members with the role own slots', async (t) => {
  await simulate({ nodes: 3, seed: 5 }, async (world) => {
    const worker = await world.join(0, { roles: ['worker'] })
    const web = await world.join(1, { zone: 'a', host: 'h', weight: 2 })
    const jobs = [worker, web].map((one) => one.ring('jobs', { slots: 16, role: 'worker' }))
    await jobs[0].settled()
    await world.until(() => jobs[1].owner('a')?.member.id === 'node-0', 5_000)
    t.same(jobs[1].owned, [])
    t.equal(jobs[0].owned.length, 16)
    t.match(worker.member('node-1'), { zone: 'a', host: 'h', weight: 2, roles: { length: 0 } })
    t.match(web.member('node-0'), { roles: ['worker'], rings: [{ name: 'jobs', leaving: false }] })
  })
})

t.test('slots are rebalanced when weights change at run time', async (t) => {
  await withRings(2, {}, async (world, [a, b], rings) => {
    const before = rings[0].owned.length
    a.setTraits({ weight: 3 })
    await rings[1].settled()
    await rings[0].settled()
    t.ok(rings[0].owned.length > before + 8, `${before} → ${rings[0].owned.length}`)
    a.setTraits({ weight: 0 })
    await world.until(() => rings[0].owned.length === 0, 5_000)
    t.equal(rings[1].owned.length, 64, 'a member with the weight 0 owns no slots')
    b.setTraits({ weight: 0 })
    await world.sleep(1_000)
    t.equal(rings[1].owned.length, 64, 'the last owner keeps its slots if all weights are 0')
    await rings[1].settled({ timeoutMs: 100 })
    a.setTraits({ weight: 1 })
    await world.until(() => rings[0].owned.length === 64, 5_000)
    t.throws(() => a.setTraits({ weight: -1 }), { code: 'BAD_OPTION', message: /weight/ })
  })
})

t.test('a ring with different options is rejected, and the error lists both sets', async (t) => {
  await simulate({ nodes: 3, seed: 2 }, async (world) => {
    const [a, b, c] = await world.joinAll()
    const first = a.ring('jobs', { slots: 64 })
    await world.until(() => b.member('node-0')?.rings.length === 1, 5_000)
    t.throws(() => b.ring('jobs', { slots: 128 }), {
      code: 'RING_MISMATCH',
      message: /"jobs" has the options \(slots 128\) here but \(slots 64\) on "node-0"/,
    })
    const faults: string[] = []
    c.on('fault', (error) => void faults.push((error as Error & { code: string }).code))
    const heal = world.partition([[2], [0, 1]])
    a.ring('other', { slots: 16, replicas: 2 })
    await world.sleep(2_000)
    const late = c.ring('other', { slots: 32 })
    await world.sleep(18_000)
    heal()
    await world.until(() => faults.includes('RING_MISMATCH'), 30_000)
    await world.until(() => late.owned.length === 0, 30_000)
    t.equal(first.slots, 64)
    t.throws(() => c.ring('other'), { code: 'RING_MISMATCH' })
    await c.leave()
  })
})

t.test('one misconfigured member does not close the ring on the others', async (t) => {
  await simulate({ nodes: 5, seed: 2 }, async (world) => {
    const clusters = await world.joinAll()
    const faults: string[] = []
    clusters.forEach((one, i) => {
      one.on('fault', (error) => void faults.push(`${i} ${(error as GyreError).code}`))
    })
    // The misconfigured member has the lowest id, and is isolated at first.
    const heal = world.partition([[0], [1, 2, 3, 4]])
    const odd = clusters[0].ring('jobs', { slots: 128 })
    await world.sleep(10_000)
    const rings = clusters.slice(1).map((one) => one.ring('jobs', { slots: 64 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    t.equal(odd.owned.length, 128)
    heal()
    await world.until(() => faults.length > 0, 30_000)
    t.equal(odd.owned.length, 0)
    t.throws(() => clusters[0].ring('jobs'), {
      message: /has the options \(slots 128\) here but \(slots 64\) on/,
    })
    await world.sleep(5_000)
    t.same(faults, ['0 RING_MISMATCH'])
    t.same([...counts(rings)], [1], 'the other members keep running the ring')
    const right = clusters[0].ring('jobs', { slots: 64 })
    await right.settled()
    t.ok(right.owned.length > 5, 'the member gets slots once its options match')
    await Promise.all(clusters.slice(1).map((one) => one.leave()))
    await right.leave()
    const own = clusters[0].ring('jobs', { slots: 128 })
    await own.settled()
    t.equal(
      own.owned.length,
      128,
      'the options of the member apply once the other members are gone',
    )
  })
})

t.test('invalid ring options are rejected with a descriptive message', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const one = await world.join(0)
    const leases = { acquire: () => Promise.reject(new Error('down')) }
    const wrong: [ClusterRingOptions, RegExp][] = [
      [
        { mode: 'quorum' as 'lease' },
        /mode: expected "available" or "majority" or "lease", got "quorum"/,
      ],
      [{ mode: 'majority' }, /mode "majority" requires the voters option/],
      [{ voters: ['a'] }, /the voters option requires mode "majority"/],
      [{ mode: 'majority', voters: ['a', 'a'] }, /distinct/],
      [{ mode: 'majority', voters: ['a', ''] }, /expected member ids, got ""/],
      [
        { mode: 'majority', voters: Array.from({ length: 1_001 }, (_, i) => `${i}`) },
        /at most 1000/,
      ],
      [{ mode: 'lease' }, /mode "lease" requires a lease store/],
      [{ leases }, /the leases option requires mode "lease"/],
      [{ stopAfterMs: 5 }, /ring "x": stopAfterMs: expected a number from 100 to 600000, got 5/],
      [{ takeAfterMs: 500 }, /takeAfterMs: expected at least 2001 \(stopAfterMs \+ 1\), got 500/],
      [{ batchMs: -1 }, /batchMs/],
      [{ batchMs: null as never }, /batchMs: expected a number from .*, got null/],
      [{ mode: null as never }, /mode: expected .*, got null/],
      [{ takeAfterMs: null as never }, /takeAfterMs: expected a number from .*, got null/],
      [{ stopAfterMs: null as never }, /stopAfterMs: expected a number from .*, got null/],
      [{ slots: null as never }, /slots: expected/],
      [{ drainMs: NaN }, /drainMs/],
      [{ role: '' }, /role: expected a non-empty string, got ""/],
      [{ slots: 100 }, /slots: expected a power of two/],
    ]
    for (const [options, message] of wrong) {
      t.throws(() => one.ring('x', options), { code: 'BAD_OPTION', message })
    }
    for (const name of ['', 'x'.repeat(65), 5 as unknown as string]) {
      t.throws(() => one.ring(name), {
        code: 'BAD_OPTION',
        message: /a ring name of 1 to 64 bytes/,
      })
    }
    const many = {
      replicas: 2,
      loadBound: 2,
      placement: 'vnodes',
      suspectOwns: false,
      role: 'web',
    } as const
    one.setTraits({ roles: ['web'] })
    const ring = one.ring('many', many)
    const [{ rules }] = one.self.rings
    t.equal(rules, 'slots 1024, replicas 2, loadBound 2, vnodes 100, not suspects, role web')
    t.equal(one.ring('many', many), ring)
    t.equal(one.ring('many'), ring)
    t.throws(() => one.ring('many', { replicas: 3 }), {
      message: /open with replicas: 2 and cannot be reopened with replicas: 3/,
    })
  })
})

t.test('movesMax limits how many slots a new member receives at a time', async (t) => {
  const most = async (movesMax: number): Promise<number> => {
    let under = 0
    await simulate({ nodes: 2, seed: 4 }, async (world) => {
      const options = { slots: 256, movesMax }
      const first = (await world.join(0)).ring('jobs', options)
      await first.settled()
      first.on('release', async ({ slots }) => {
        under = Math.max(under, slots.length)
        await world.sleep(50)
      })
      const second = (await world.join(1)).ring('jobs', options)
      await second.settled()
      t.ok(second.owned.length > 100)
    })
    return under
  }
  t.equal(await most(8), 8)
  t.ok((await most(250)) > 100)
})

t.test('settled() times out if the ring does not settle', async (t) => {
  await simulate({ nodes: 2, seed: 4 }, async (world) => {
    const [a] = await world.joinAll()
    const ring = a.ring('jobs', { mode: 'majority', voters: ['node-0', 'node-1', 'gone'] })
    await t.rejects(ring.settled({ timeoutMs: 50 }), { code: 'DEADLINE' })
    const control = new AbortController()
    control.abort()
    await t.rejects(ring.settled({ signal: control.signal }), { code: 'ABORTED' })
    const waiting = ring.settled()
    await a.close()
    await t.rejects(waiting, { code: 'CLOSED' })
  })
})

t.test('a member that closes emits release for its slots, with the reason', async (t) => {
  await withRings(2, {}, async (_world, [a], [ring]) => {
    const had = ring.owned.length
    const lost: number[] = []
    ring.on('change', (change) => void lost.push(change.lost.length))
    await a.close()
    t.same(lost, [had])
  })
})

t.test('the placement of a large ring is computed in several steps', async (t) => {
  await simulate({ nodes: 2, seed: 9 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((one) => one.ring('large', { slots: 32_768, batchMs: 5 }))
    await Promise.all(rings.map((ring) => ring.settled({ timeoutMs: 120_000 })))
    const plain = new Ring({ slots: 32_768 })
    const ringMembers = new RingMembers(plain, { suspectOwns: true, graceMs: 1, leaseMs: 0 })
    const waiting: (() => void)[] = []
    const runtime = {
      ...systemRuntime,
      soon: (callback: () => void) => void waiting.push(callback),
    }
    let followed = 0
    const following = new PlacementUpdater({
      ring: plain,
      ringMembers,
      runtime,
      failed: () => {},
      pinsFor: () => undefined,
      restrictionsFor: () => undefined,
      followed: () => void followed++,
      batchMs: 0,
      hasSyncedClaims: () => true,
    })
    following.stop()
    following.follow([{ id: 'a', state: 'alive', part: 'in' }])
    waiting.shift()?.()
    following.follow([{ id: 'b', state: 'alive', part: 'in' }])
    for (let next = waiting.shift(); next; next = waiting.shift()) next()
    t.equal(followed, 2)
    t.equal(plain.ownerOfSlot(0), 'b')
    following.stop()
    t.equal(rings[0].owned.length + rings[1].owned.length, 32_768)
    await clusters[1].close()
  })
})

t.test('rings read the member list only when it has changed', async (t) => {
  await withRings(3, {}, async (world, [a, b, c], [, ring]) => {
    let looks = 0
    const refresh = ring.refresh.bind(ring)
    ring.refresh = (members) => {
      looks++
      refresh(members)
    }
    let heard = 0
    b.handle('news', () => void heard++)
    for (let i = 0; i < 20; i++) await a.send(b.id, 'news', Uint8Array.of(i))
    a.state.set('key', Uint8Array.of(1))
    await world.until(() => heard === 20 && b.state.get('key', a.id) !== undefined, 10_000)
    t.equal(looks, 0, 'messages and shared state cause no read')
    c.setTraits({ weight: 2 })
    await world.until(() => looks > 0, 10_000)
    t.equal(b.member(c.id)?.weight, 2)
    await world.sleep(2_000)
    t.equal(looks, 1, 'one change causes one read')
    world.kill(2)
    await world.until(() => b.members.length === 2, 30_000)
    t.equal(looks, 3, 'a suspicion and a death cause one read each')
  })
})

t.test('long voter lists are compared in full', async (t) => {
  const voters = Array.from(
    { length: 9 },
    (_, i) => `${'long-name-of-a-host.example.org-'.repeat(2)}${i}`,
  )
  t.equal(votersAsText(voters.toReversed()), votersAsText(voters))
  t.not(votersAsText([...voters.slice(0, 8), 'another']), votersAsText(voters))
  t.ok(votersAsText(voters).length < 250)
})

t.test('opening a ring again with the same options returns the same ring', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0, { seeds: [] })
    const voters = ['node-0', 'node-1']
    const ring = cluster.ring('jobs', { mode: 'majority', voters, slots: 64 })
    t.equal(cluster.ring('jobs', { voters: voters.toReversed(), role: undefined }), ring)
    t.throws(() => cluster.ring('jobs', { voters: ['node-0', 'x'] }), { code: 'BAD_OPTION' })
    const leases = { acquire: () => Promise.reject(new Error('down')), self: {} }
    leases.self = leases
    const leased = cluster.ring('leased', { mode: 'lease', leases, slots: 64 })
    t.equal(cluster.ring('leased', { leases }), leased)
  })
})
