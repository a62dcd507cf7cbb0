import t from 'tap'
import { Entity } from '../../lib/entities/index.js'
import { objectsOnRing } from '../../lib/objects/index.js'
import { type Members, never, sleep, withMembers } from './members.js'

const ROOMS = Array.from({ length: 12 }, (_, at) => `room ${at}`)

class Score extends Entity<any> {
  state = 0
  save(score: number) {
    this.state = score
  }
}

/** Opens rooms on all members, which save to entities when they close. The last member hosts no entities. */
async function openRooms(members: Members, beforeSave: (index: number) => Promise<unknown>) {
  const { world, clusters } = members
  const saved = new Set<string>()
  const all = clusters.map((cluster, index) => {
    const scores = members.openOn(index, 'scores', Score, { host: index < 2 })
    async function close(score: number, _, { key }) {
      await beforeSave(index)
      await scores.get(key).save(score)
      saved.add(key)
    }
    return world
      .node(index)
      .run(() => objectsOnRing(cluster.ring('rooms', { slots: 16 }), { open: () => 7, close }))
  })
  await world.sleep(5_000)
  for (const key of ROOMS) await all.find(({ ring }) => ring.owns(key))!.use(key, () => {})
  const leave = (index: number) => world.node(index).run(() => clusters[index].leave())
  return { saved, leave }
}

for (const delays of [
  [0, 0, 0],
  [0, 50, 100],
  [400, 30, 0],
]) {
  for (const slow of [0, 2]) {
    t.test(`the hooks of member ${slow} can save late if all stop after ${delays} ms`, (t) =>
      withMembers(3, async (members) => {
        const { saved, leave } = await openRooms(members, (at) => sleep(at === slow ? 3_000 : 20))
        await Promise.all(delays.map((ms, index) => sleep(ms).then(() => leave(index))))
        t.same([saved.size, members.faults], [ROOMS.length, []])
      }),
    )
  }
}

t.test('the last hosts stop waiting for a member that is killed during its hooks', (t) =>
  withMembers(3, async (members, world) => {
    const { leave } = await openRooms(members, (at) => (at === 2 ? never() : sleep(20)))
    const startedAt = world.now
    void leave(2)
    void sleep(1_000).then(() => world.kill(2))
    await Promise.all([leave(0), leave(1)])
    t.ok(
      world.now - startedAt >= 1_000 && world.now - startedAt < 5_000,
      `${world.now - startedAt} ms`,
    )
  }),
)
