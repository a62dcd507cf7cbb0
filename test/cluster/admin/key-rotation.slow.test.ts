import t from 'tap'
import type { GyreError } from '../../../lib/base/error.js'
import { type Cluster, type ClusterOptions, joinCluster, newKey } from '../../../lib/index.js'
import { parseKey } from '../../../lib/network/encryption/index.js'
import { simulate } from '../../../sim/index.js'

// These tests cover concurrent key rotations, members with outdated keys, and enabling encryption
// in a running cluster.

for (const laterMs of [0, 3, 30, 300]) {
  t.test(`two rotations that start ${laterMs} ms apart do not split the cluster`, async (t) => {
    const keys = newKey()
    await simulate({ nodes: 5, seed: 1 + laterMs }, async (world) => {
      const clusters = await world.joinAll({ keys })
      const codes: string[] = []
      const rotate = async (index: number): Promise<void> => {
        await clusters[index].keys?.rotate(newKey()).catch((error: GyreError) => {
          codes.push(error.code)
        })
      }
      await Promise.all([rotate(1), world.sleep(laterMs).then(() => rotate(3))])
      t.ok(codes.length > 0, 'at most one rotation succeeds')
      t.same(new Set(codes), new Set(['KEYS_INCOMPLETE']))
      await world.sleep(35_000)
      for (const { members } of clusters) t.equal(members.length, 5)
      await clusters[2].keys?.rotate(newKey())
      t.equal(new Set(clusters.map((one) => String(one.keys?.ids))).size, 1)
      await world.sleep(10_000)
      for (const { members } of clusters) t.equal(members.length, 5)
    })
  })
}

t.test(
  'a member that still lists the old key first can join, and switches to the new key',
  async (t) => {
    const [old, next] = [newKey(), newKey()]
    await simulate({ nodes: 3 }, async (world) => {
      const clusters = [
        await world.node(0).join({ keys: [old, next] }),
        await world.node(1).join({ keys: [old, next] }),
      ]
      await world.until(() => clusters[0].members.length === 2, 5_000)
      await clusters[0].keys?.rotate(next)
      const late = await world.node(2).join({ keys: [old, next], minMembers: 3 })
      t.equal(late.keys?.used, clusters[0].keys?.used)
      await world.sleep(10_000)
      for (const { members } of [...clusters, late]) t.equal(members.length, 3)
    })
  },
)

t.test('a seed that has only the old key does not pull members out of the cluster', async (t) => {
  const [old, next] = [newKey(), newKey()]
  await simulate({ nodes: 4 }, async (world) => {
    const left = await world.node(0).join({ keys: old, seeds: [] })
    const clusters = [await world.node(1).join({ keys: next, seeds: [] })]
    const seeds = [clusters[0].self.endpoint, left.self.endpoint]
    for (const i of [2, 3]) clusters.push(await world.node(i).join({ keys: [next, old], seeds }))
    await world.sleep(120_000)
    for (const { members, keys } of clusters) {
      t.equal(members.length, 3)
      t.equal(keys?.used, clusters[0].keys?.used)
    }
    t.equal(left.members.length, 1)
  })
})

t.test(
  'a plaintext cluster can enable encryption and rotate its key without losing members',
  async (t) => {
    const [first, next] = [newKey(), newKey()]
    const steps: readonly ClusterOptions[] = [
      {},
      { keys: first, unencrypted: 'allow' },
      { keys: first },
    ]
    await simulate({ nodes: 4, seed: 7 }, async (world) => {
      const [clusters, lost]: [Cluster[], string[]] = [[], []]
      for (const options of steps) {
        for (const index of [0, 1, 2, 3]) {
          await clusters[index]?.leave()
          const cluster = await world.node(index).join(options)
          clusters[index] = cluster
          cluster.on('member', ({ id, state }) => {
            if (state === 'suspect' || state === 'faulty')
              lost.push(`${cluster.id}: ${id} ${state}`)
          })
          await world.sleep(3_000)
        }
        const failures = clusters.map(({ stats }) => stats.droppedUnsealed + stats.droppedKey)
        t.same(failures, [0, 0, 0, 0])
        const { keys = '', unencrypted = '' } = options
        t.equal(clusters[0].status().open, keys === '' || unencrypted === 'allow')
      }
      await clusters[2].keys?.rotate(next)
      await world.sleep(5_000)
      t.same(lost, [])
      for (const { members, keys } of clusters) {
        t.equal(members.length, 4)
        t.same(keys?.ids, [parseKey(next).id])
      }
    })
  },
)

t.test('the unencrypted option requires a valid value', async (t) => {
  await t.rejects(joinCluster({ unencrypted: 'yes' as never, keys: newKey() }), {
    code: 'BAD_OPTION',
    message: /^unencrypted: expected "allow" or "refuse", got yes$/,
  })
})
