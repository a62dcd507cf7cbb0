// Counts the timers, messages and allocated bytes that each further idle entity type adds to a member.
// The members are simulated, so the counts do not depend on the speed or the load of the machine.
//
//     node --max-opt=1 bench/idle-types.js BUILD
//
// The flag disables the optimising compilers, which would remove some allocations at varying times.
import { Session } from 'node:inspector'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { loadBuild } from './entities/build.js'
import { countingDatabase } from './growth/database.js'

const MEMBERS = 3
const FURTHER_TYPES = 4
const SETTLE_MS = 60_000
/** A multiple of the period of every idle task. */
const SAMPLE_MS = 120_000
const SAMPLING = {
  samplingInterval: 256,
  includeObjectsCollectedByMajorGC: true,
  includeObjectsCollectedByMinorGC: true,
}

const STORES = { memory: (gyre) => gyre.memoryStore(), database: () => countingDatabase().store }

/** The inspector of the same thread responds synchronously, so a simulation need not wait for it. */
function post(session, method, params) {
  let response
  session.post(method, params, (error, result) => (response = { error, result }))
  if (response.error) throw response.error
  return response.result
}

/** Sums the samples whose innermost file is in `dist` and does not belong to the simulator. */
function libraryBytesOf({ callFrame: { url }, selfSize, children }, dist, isInside = false) {
  if (url.startsWith('file:')) {
    isInside = url.startsWith(dist) && !/^\/(chunks\/)?sim/.test(url.slice(dist.length))
  }
  const own = isInside ? selfSize : 0
  return children.reduce((sum, child) => sum + libraryBytesOf(child, dist, isInside), own)
}

/** Returns the totals of a cluster with the given number of types. */
async function countTotals(build, createStore, types) {
  const gyre = await loadBuild(build, ['./sim', './entities'])
  const { simulate, Entity, entities } = gyre
  const store = createStore(gyre)
  class Counter extends Entity {
    state = { count: 0 }
    add() {
      return ++this.state.count
    }
  }
  const counts = { timers: 0, messages: 0 }
  let totals
  await simulate({ nodes: MEMBERS, seed: 1, checks: false, slotChecks: false }, async (world) => {
    const open = (cluster, at) => entities(cluster, `type${at}`, Counter, { store }).get('a').add()
    const calls = (await world.joinAll()).flatMap((cluster, index) => {
      return world
        .node(index)
        .run(() => Array.from({ length: types }, (_, at) => open(cluster, at)))
    })
    await Promise.all(calls)
    await world.sleep(SETTLE_MS)

    for (let index = 0; index < MEMBERS; index++) {
      const runtime = world.processAt(index)
      const after = runtime.after.bind(runtime)
      runtime.after = (ms, callback) => (counts.timers++, after(ms, callback))
    }
    world.observers.add({ sent: () => counts.messages++, streamed: () => counts.messages++ })
    const session = new Session()
    session.connect()
    post(session, 'HeapProfiler.startSampling', SAMPLING)
    await world.sleep(SAMPLE_MS)
    const { head } = post(session, 'HeapProfiler.stopSampling').profile
    session.disconnect()
    const dist = pathToFileURL(resolve(build, 'dist')).href
    totals = { ...counts, allocatedBytes: libraryBytesOf(head, dist) }
  })
  if (Object.values(totals).includes(0)) {
    throw new Error(
      `cannot count the costs of idle types, because one is 0: ${JSON.stringify(totals)}`,
    )
  }
  return totals
}

/** Returns the costs per type, member and second, on the store `memory` or `database`. */
async function countCosts(build, store) {
  const one = await countTotals(build, STORES[store], 1)
  const many = await countTotals(build, STORES[store], 1 + FURTHER_TYPES)
  const divisor = (FURTHER_TYPES * MEMBERS * SAMPLE_MS) / 1_000
  const costs = Object.keys(one).map((name) => [name, (many[name] - one[name]) / divisor])
  return Object.fromEntries(costs)
}

const build = resolve(process.argv[2])
const results = {}
for (const store of Object.keys(STORES)) results[store] = await countCosts(build, store)
console.log(JSON.stringify(results))
