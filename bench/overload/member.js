// A host whose method blocks the event loop for a fixed time, or a caller that offers open-loop load.
import { SHARED_KEYS, loadBuild } from '../entities/build.js'
import { percentile, sleep } from '../report.js'

const { build, seeds, isHost, methodMs, maxWaitMs } = JSON.parse(process.argv[2])
const { joinCluster, Entity, entities, memoryStore } = await loadBuild(build, ['.', './entities'])
const cell = new Int32Array(new SharedArrayBuffer(4))

class Counter extends Entity {
  state = 0
  add() {
    // Blocking uses no core, so the capacity does not depend on the other programs on the machine.
    Atomics.wait(cell, 0, 0, methodMs)
    return ++this.state
  }
  async addSlowly() {
    await sleep(20)
    return ++this.state
  }
}

const cluster = await joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })
cluster.on('fault', () => {})
const counters = entities(cluster, 'counters', Counter, {
  store: memoryStore(),
  host: isHost,
  ...(maxWaitMs && { maxWaitMs }),
})
let [keys, latencies, errors] = [0, [], {}]

function call() {
  const startedAt = performance.now()
  counters
    .get(`${keys++}`)
    .add()
    .then(
      () => latencies.push(performance.now() - startedAt),
      ({ code }) => (errors[code] = (errors[code] ?? 0) + 1),
    )
}

const COMMANDS = {
  async ready() {
    while (!cluster.readiness().ready) await sleep(50)
    await (isHost ? counters.ring.settled() : counters.get('ready').add())
  },
  problems: () => cluster.status().troubles.map(({ message }) => message),
  flood(count) {
    for (let n = 0; n < count; n++)
      counters
        .get('hot')
        .addSlowly()
        .catch(() => {})
  },
  /** Reports the calls that have ended during the time, whenever they have started. */
  async offer(perSecond, seconds) {
    const startedAt = performance.now()
    const elapsed = () => (performance.now() - startedAt) / 1_000
    latencies = []
    errors = {}
    for (let sent = 0; elapsed() < seconds; await sleep(10)) {
      for (const due = perSecond * Math.min(seconds, elapsed()); sent < due; sent++) call()
    }
    return {
      goodput: latencies.length / elapsed(),
      medianMs: percentile(latencies, 0.5),
      p99Ms: percentile(latencies, 0.99),
      errors,
    }
  },
}
process.on('message', async ([name, ...args]) =>
  process.send({ result: await COMMANDS[name](...args) }),
)
process.on('disconnect', () => process.exit())
process.send({ result: cluster.self.endpoint })
