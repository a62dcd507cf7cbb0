import t from 'tap'
import { simulate } from '../../../sim/index.js'

const SNAPSHOT = '/data/snapshot'
const REFUSAL = { code: 'SNAPSHOT_DAMAGED', message: /new id and a new snapshot file/ }
const logger = { debug() {}, info() {}, warn() {}, error() {} }
const optionsOf = (voters) => ({ mode: 'majority', slots: 4, voters })

/** Starts a node's next process, with a damaged snapshot if `isDamaged` is true. */
function restart(world, index, isDamaged) {
  world.start(index, 'kept')
  if (isDamaged) world.node(index).disk.set(SNAPSHOT, '{"version":1,"clus')
  return world.join(index, { snapshot: SNAPSHOT, logger })
}

t.test('a voter with a damaged snapshot is refused, also after the file is replaced', async (t) => {
  await simulate({ nodes: 1, checks: false }, async (world) => {
    for (const isFirst of [true, false, false]) {
      const cluster = await restart(world, 0, isFirst)
      t.doesNotThrow(() => cluster.ring('other', optionsOf(['node-7'])), 'other rings open')
      await world.sleep(6_000)
      t.match(JSON.parse(world.node(0).disk.get(SNAPSHOT)), { version: 1 })
      t.throws(() => cluster.ring('jobs', optionsOf(['node-0'])), REFUSAL)
      await cluster.close()
    }
  })
})

t.test('a start with the wrong cluster name does not cost a voter its votes', async (t) => {
  await simulate({ nodes: 1, checks: false }, async (world) => {
    const start = async (name) => {
      world.start(0, 'kept')
      const cluster = await world.join(0, { cluster: name, snapshot: SNAPSHOT, logger })
      try {
        cluster.ring('jobs', optionsOf(['node-0']))
      } finally {
        await cluster.close()
      }
    }
    await start('shop')
    await t.rejects(start('shpo'), { message: /belongs to the cluster "shop"/ })
    await t.resolves(start('shop'))
  })
})

t.test('a voter that changeVoters has added is refused too, and grants no lease', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const open = (cluster) => cluster.ring('jobs', optionsOf(['node-0']))
    const ring = open(await restart(world, 0, false))
    open(await restart(world, 1, false))
    await ring.settled()
    await ring.changeVoters(['node-1'])
    for (const isFirst of [true, false]) {
      world.kill(1)
      await world.until(() => ring.owned.length === 0, 30_000)
      const [cluster, faults, acquired] = [await restart(world, 1, isFirst), [], []]
      cluster.on('fault', (fault) => void faults.push(fault))
      const refused = open(cluster)
      for (const one of [ring, refused]) one.on('acquire', ({ slot }) => void acquired.push(slot))
      await world.sleep(30_000)
      t.same([refused.closed, acquired], [true, []])
      t.match(faults.at(-1), REFUSAL)
    }
  })
})
