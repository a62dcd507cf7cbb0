import t from 'tap'
import { meterCluster } from '../../../lib/observe/opentelemetry/index.js'
import { simulate } from '../../../sim/index.js'

/** A meter that retains nothing, so that each collection shows exactly what gyre has observed. */
function recordingMeter() {
  const callbacks = new Set()
  const create = (name) => name
  const meter = {
    createObservableGauge: create,
    createObservableCounter: create,
    createObservableUpDownCounter: create,
    addBatchObservableCallback: (callback) => callbacks.add(callback),
    removeBatchObservableCallback: (callback) => callbacks.delete(callback),
  }
  function collect(wanted) {
    const values = []
    const observe = (name, value) => name === wanted && values.push(value)
    for (const callback of callbacks) callback({ observe })
    return values
  }
  return { meter, callbacks, collect }
}

t.test('a gauge that has ended reports 0 once, and is then forgotten', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const { meter, callbacks, collect } = recordingMeter()
    const stop = meterCluster(cluster, meter)
    const ring = cluster.ring('jobs', { slots: 8 })
    await ring.settled()
    t.same(collect('gyre.ring_size'), [8])
    await ring.leave()
    t.same([collect('gyre.ring_size'), collect('gyre.ring_size')], [[0], []])
    stop()
    t.same([collect('gyre.info'), callbacks.size], [[0], 0])
  })
})
