// A member for lossy-link.release.real.test.ts. It reports its slots, and the outcome of each of its calls.
import { Entity, entities, memoryStore } from '../../../dist/lib/entities/index.js'
import { joinCluster } from '../../../dist/lib/index.js'

class Counter extends Entity {
  state = 0
  add() {
    return ++this.state
  }
}

const cluster = (await joinCluster(JSON.parse(process.argv[2]))).on('fault', () => {})
const counters = entities(cluster, 'counters', Counter, {
  store: memoryStore(),
  ring: { slots: 64 },
})
const ring = cluster.ring('work', { slots: 64 })
ring.handle('echo', ({ body }) => body, { idempotent: true })
process.on('disconnect', () => process.exit())

const payload = 'x'.repeat(Number(process.argv[3]))
let count = 0
setInterval(async () => {
  const [at, key] = [Date.now(), `key-${count++ % 97}`]
  const rings = cluster.member('lossy')?.rings ?? []
  const seesYield = rings.length > 0 && rings.every(({ hanging }) => hanging)
  const slots = Math.min(ring.owned.length, counters.ring.owned.length)
  const calls = Promise.all([
    counters.get(key).add(payload),
    ring.forward('echo', key, Buffer.from(payload)),
  ])
  const error = await calls.then(() => undefined, String)
  process.send({ at, seesYield, slots, error })
}, 400)
