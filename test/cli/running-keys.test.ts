import { once } from 'node:events'
import t from 'tap'
import { summaryOf } from '../../lib/cli/status-summary.js'
import { renderStatus } from '../../lib/cli/status-view.js'
import { FAMILIES } from '../../lib/observe/index.js'
import { simulate } from '../../sim/index.js'

const KEYS = Array.from({ length: 60 }, (_, at) => `feed-${at}`)
const follow = ({ signal }) => once(signal, 'abort')
const metric = FAMILIES.find(({ name }) => name === 'gyre_ring_keys_running')

function render(statuses) {
  const all = { ...statuses[0], reporters: statuses.map(summaryOf), hasQueriedAll: true }
  return renderStatus(all).join('\n')
}

t.test('the status counts the running keys, and names the members without a list', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('feeds', { slots: 8 }))
    const statuses = () => clusters.map((cluster) => cluster.status())
    await world.sleep(10_000)
    t.notMatch(render(statuses()), /keys|list/, 'a ring without eachKey needs no list')
    t.same(metric.samples(clusters[0]), [])

    // A member that uses nothing of the ring would own no slots.
    rings[2].on('acquire', () => {})
    rings[0].eachKey(follow).set(KEYS)
    const late = rings[1].eachKey(follow)
    await world.sleep(1_000)
    const owned = rings.map((ring) => KEYS.filter((key) => ring.owns(key)).length)
    const slots = 8 - rings[0].owned.length
    const shown = render(statuses())
    t.match(shown, `\nnode-1, node-2: the keys in ${slots} slots of ring "feeds" have no workers`)
    t.match(shown, '3 alive, no problems, but a list of keys is missing\n')
    t.match(shown, `settled; ${owned[0]} keys running on 2 members\n`)
    t.match(shown, new RegExp(`feeds keys .*\n +node-0 .* ${owned[0]} .*(\n.* no list .*){2}$`))
    t.match(renderStatus(clusters[1].status()).join('\n'), /\nnode-1: the keys in \d slots/)
    t.same(
      statuses().flatMap(({ troubles }) => troubles),
      [],
      'a note is not a problem',
    )
    t.ok(clusters.every((cluster) => cluster.readiness().ready))

    const [first, , older] = statuses()
    delete older.rings[0].hasKeyList
    t.notMatch(render([first, older]), /list/, 'a member that omits the field may have a list')

    late.set(KEYS)
    rings[2].eachKey(follow).set(KEYS)
    await world.sleep(1_000)
    t.match(render(statuses()), '; 60 keys running on 3 members\n')
    t.notMatch(render(statuses()), /list/)
    t.same(
      clusters.flatMap((cluster) => metric.samples(cluster)),
      owned.map((value) => ({ value, labels: { ring: 'feeds' } })),
    )

    await rings[2].leave()
    await world.sleep(5_000)
    t.match(render(statuses()), '; 60 keys running on 2 members\n')
  })
})

t.test('a worker that has returned or waits for a restart is not running', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    cluster.on('fault', () => {})
    const ring = cluster.ring('feeds', { slots: 2 })
    const list = ring.eachKey((own) => {
      if (own.key === 'throws') throw new Error('no such feed')
      if (own.key === 'runs') return follow(own)
    })
    list.set(['runs', 'returns', 'throws'])
    await world.sleep(5_000)
    t.has(ring.status, { runningKeys: 1, hasKeyList: true })
    list.set([])
    t.has(ring.status, { runningKeys: 0, hasKeyList: true })
  })
})
