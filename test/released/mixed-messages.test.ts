import { once } from 'node:events'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { SHARED_KEYS } from '../../bench/entities/build.js'
import * as current from '../../lib/index.js'
import { until } from '../support/until.js'
import { PREVIOUS_RELEASE, built } from './releases.js'

const previous = await import(pathToFileURL(`${built(PREVIOUS_RELEASE)}/dist/lib/index.js`).href)
const KEYS = Array.from({ length: 30 }, (_, index) => `feed-${index}`)

function joiner(t) {
  const [seeds, faults] = [[], []]
  async function join(release, id) {
    const cluster = await release.joinCluster({ id, keys: SHARED_KEYS, seeds: [...seeds] })
    t.teardown(() => cluster.close())
    seeds.push(cluster.self.endpoint)
    return cluster.on('fault', ({ message }) => void faults.push(message))
  }
  return { join, faults }
}

t.test('messages, broadcasts and shared state pass between the releases', async (t) => {
  const { join, faults } = joiner(t)
  const old = await join(previous, 'old')
  old.state.set('colour', Buffer.from('blue'))
  const fresh = await join(current, 'new')
  await until(() => fresh.readiness().ready)
  t.ok(fresh.state.get('colour', 'old'))
  const sizes = { old: [], new: [] }
  for (const one of [old, fresh])
    one.handle('news', ({ body }) => void sizes[one.id].push(body.length))
  for (const size of [1, 2, 5_000]) await fresh.send('old', 'news', Buffer.alloc(size))
  await old.send('new', 'news', Buffer.alloc(3))
  await Promise.all([old, fresh].map((one) => one.broadcast('news', Buffer.alloc(4))))
  await until(() => sizes.old.length === 5 && sizes.new.length === 3)
  t.same([sizes.old.toSorted(), sizes.new.toSorted(), faults], [[1, 2, 4, 4, 5_000], [3, 4, 4], []])
})

t.test('the previous release gives no slots to a member that waits for its list', async (t) => {
  const { join, faults } = joiner(t)
  let running = 0
  const open = (cluster) => {
    const ring = cluster.ring('feeds', { slots: 16 })
    const { set } = ring.eachKey(async ({ signal }) => {
      running++
      await once(signal, 'abort')
      running--
    })
    return { cluster, ring, set }
  }
  const hosts = [open(await join(previous, 'old')), open(await join(current, 'new'))]
  for (const { set } of hosts) set(KEYS)
  await until(() => hosts.every(({ ring }) => ring.owned.length > 0) && running === 30, 20_000)
  const late = open(await join(current, 'late'))
  await until(() => hosts.every(({ cluster }) => cluster.member('late')?.rings[0]?.hanging), 20_000)
  await until(() => hosts.every(({ ring }) => ring.status.settled) && running === 30, 20_000)
  t.same([late.ring.owned, late.cluster.readiness().ready], [[], false])
  late.set(KEYS)
  await until(() => late.ring.owned.length > 0 && running === 30, 20_000)
  t.same(faults, [])
})
