import { mkdirSync, rmSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { directory, MAJORITY_OPTIONS, recordReleases, votingNode } from './voting-nodes.js'
import { until } from '../../support/until.js'

t.test('a rolling restart of the voters causes only planned moves on other members', async (t) => {
  const dir = directory(t)
  const voters = ['a', 'b', 'c']
  // On a busy machine, a round trip to the voters can take most of a second.
  const lease = { stopAfterMs: 3_600, takeAfterMs: 4_800 }
  const worker = await votingNode(t, 'w', voters, { dir, lease })
  const running = new Map(
    await Promise.all(
      voters.map(
        async (id) => [id, await votingNode(t, id, voters, { dir, seed: worker, lease })] as const,
      ),
    ),
  )
  await worker.ring.settled()
  const lost = recordReleases(t, [worker])
  for (const id of voters) {
    await running.get(id)?.cluster.leave()
    const again = await votingNode(t, id, voters, { dir, seed: worker, lease })
    await again.ring.settled()
    // A voter grants no leases for `takeAfterMs` after it starts, so wait before restarting the
    // next voter.
    await sleep(lease.takeAfterMs)
  }
  t.same([...new Set(lost)], ['moved'], 'slots move only by planned handoffs')
})

t.test(
  'voters that cannot write their snapshot renew existing leases but grant no new ones',
  async (t) => {
    const dir = directory(t)
    const voters = ['a', 'b', 'c']
    const folders = voters.map((id) => pathTo(dir, id))
    for (const folder of folders) mkdirSync(folder)
    // These voters cannot grant an expired lease again, so the lease must outlast a stall.
    const lease = { stopAfterMs: 6_000, takeAfterMs: 7_000 }
    const profile = 'local'
    const a = await votingNode(t, 'a', voters, { dir: folders[0], lease, profile })
    const [b, c] = await Promise.all(
      [1, 2].map((i) =>
        votingNode(t, voters[i], voters, { dir: folders[i], seed: a, lease, profile }),
      ),
    )
    await Promise.all([a, b, c].map(({ ring }) => ring.settled()))
    const lost: string[] = []
    const codes = new Set<string>()
    for (const { cluster, ring } of [a, b]) {
      ring.on('release', ({ reason }) => void lost.push(reason))
      cluster.on('fault', (error) => void codes.add((error as { code?: string }).code ?? ''))
    }
    const owned = (): number => a.ring.owned.length + b.ring.owned.length
    const before = owned()
    for (const folder of folders.slice(0, 2)) rmSync(folder, { recursive: true })
    await c.cluster.close()
    await sleep(3 * lease.takeAfterMs)
    t.equal(owned(), before, 'no member takes over the slots of c')
    t.same([...codes], ['SNAPSHOT_UNWRITABLE'])
    for (const folder of folders.slice(0, 2)) mkdirSync(folder)
    await until(() => owned() === MAJORITY_OPTIONS.slots)
    t.same(lost, [])
  },
)
