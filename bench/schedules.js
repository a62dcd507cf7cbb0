// Compares idle schedules with as many entities that wait for an alarm. The members are simulated, so the
// counts are exact, and the CPU time includes the simulator's own work.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { CURRENT_BUILD, loadBuild } from './entities/build.js'
import { countingDatabase } from './growth/database.js'
import { cpuSeconds, formatNumber, median, table } from './report.js'

const MEMBERS = 3
/** It exceeds the time for which an owner caches an unused entity. */
const SETTLE_MS = 150_000

/** Each function runs on every member, and creates one item for each name. */
const KINDS = {
  alarms({ Entity, entities }, cluster, store, names) {
    class Timer extends Entity {
      state = {}
      start() {
        this.setAlarm(this.alarmAt ?? Date.now() + 30 * 86_400_000)
      }
      alarm() {}
    }
    const timers = entities(cluster, 'timers', Timer, { store })
    return Promise.all(names.map((name) => timers.get(name).start()))
  },
  schedules({ schedule }, cluster, store, names) {
    for (const name of names) schedule(cluster, name, '@yearly', String, { store })
  },
}

function heapBytes() {
  setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  return process.memoryUsage().heapUsed
}

function measureOnce(gyre, create, { count, seconds }) {
  const { store, counts } = countingDatabase()
  const names = Array.from({ length: count }, (_, at) => `job-${at}`)
  return gyre.simulate({ nodes: MEMBERS, seed: 1, checks: false }, async (world) => {
    const clusters = await world.joinAll()
    const emptyBytes = heapBytes()
    await Promise.all(
      clusters.map((cluster, at) => world.node(at).run(() => create(gyre, cluster, store, names))),
    )
    await world.sleep(SETTLE_MS)
    const heapKib = (heapBytes() - emptyBytes) / 1_024 / MEMBERS
    let [timers, messages] = [0, 0]
    for (const at of clusters.keys()) {
      const runtime = world.processAt(at)
      const after = runtime.after.bind(runtime)
      runtime.after = (ms, callback) => (timers++, after(ms, callback))
    }
    world.observers.add({ sent: () => messages++, streamed: () => messages++ })
    const [requests, startedAt] = [counts.requests, cpuSeconds()]
    await world.sleep(1_000 * seconds)
    const rate = (total) => total / MEMBERS / seconds
    return {
      cpuMicros: rate(1e6 * (cpuSeconds() - startedAt)),
      requests: rate(counts.requests - requests),
      messages: rate(messages),
      timers: rate(timers),
      heapKib,
    }
  })
}

/** @param {{ count?: number, seconds?: number, rounds?: number }} sizes */
export async function benchSchedules({ count = 1_000, seconds = 1_200, rounds = 5 } = {}) {
  const gyre = await loadBuild(CURRENT_BUILD, ['./sim', './entities', './cron'])
  const samples = { alarms: [], schedules: [] }
  for (let round = 0; round < rounds; round++) {
    for (const [kind, create] of Object.entries(KINDS))
      samples[kind].push(await measureOnce(gyre, create, { count, seconds }))
  }
  return Object.entries(samples).map(([kind, all]) => {
    const medians = Object.keys(all[0]).map((name) => [name, median(all.map((one) => one[name]))])
    return Object.assign({ kind, count }, Object.fromEntries(medians))
  })
}

export function describeSchedules(results) {
  return table(`${formatNumber(results[0].count)} idle items, per member`, [
    ['kind', 'CPU µs/s', 'store requests/s', 'messages/s', 'timers/s', 'heap KiB'],
    ...results.map(({ kind, cpuMicros, requests, messages, timers, heapKib }) => [
      kind,
      formatNumber(cpuMicros),
      ...[requests, messages, timers].map((value) => formatNumber(value, 2)),
      formatNumber(heapKib),
    ]),
  ])
}
