import t from 'tap'
import { Entity, entities } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'

// Steps one clock at a time while hosts come and go, and compares each alarm with the true time.

const DAY_S = 86_400
const TIMERS = 40
const PERIOD_MS = 7_000
/** The period in which the timers are due. It covers all incidents. */
const SPAN_MS = 200_000
/** How late an alarm may be after the last incident. It includes a backoff after a crash. */
const MAX_LATE_MS = 180_000

const pick = (all) => all[Math.floor(Math.random() * all.length)]

/** Runs at its time, and then at a fixed rate. It never reads the clock, so all of its times are true. */
class Timer extends Entity<any> {
  state = { at: 0, left: 0 }
  start(at, runs) {
    this.state = { at, left: runs }
    this.setAlarm(at)
  }
  alarm() {
    this.env.ran(this.key, this.state.at)
    if (--this.state.left > 0) this.setAlarm((this.state.at += PERIOD_MS))
  }
  left() {
    return this.state.left
  }
}

function incidentsOf(world) {
  const nodes = Array.from({ length: world.nodes }, (_, index) => index)
  const pause = () => world.sleep(1_000 + Math.random() * 25_000)
  const jump = () => pick([90, 7_200, 90 * DAY_S])
  const step = async (index, seconds, during = pause) => {
    world.stepClock(index, seconds)
    await during()
    world.stepClock(index, -seconds)
  }
  const restart = async (index) => {
    world[pick(['kill', 'crash'])](index)
    await world.sleep(Math.random() * 5_000)
    world.start(index)
    await pause()
  }
  // A process cannot join if its clock is wrong by a day, and two other hosts must keep running.
  const victimBeside = (index) => (nodes.length > 3 ? pick(nodes) : index)
  return [
    (index) => step(index, jump()),
    (index) => step(index, -jump()),
    (index) => step(index, jump(), () => pause().then(() => step(index, jump()))),
    (index) => step(index, pick([90, 7_200]), () => restart(victimBeside(index))),
    (index) => step(index, jump(), () => world.sleep(Math.random() * 100)),
  ].map((incident) => () => incident(pick(nodes)))
}

/** Resolves with the violations of one run. */
async function play(seed): Promise<string[]> {
  const violations = []
  const types = []
  let trueNow
  const ran = (key, at) => {
    if (at > trueNow() + 1) violations.push(`${key} ran ${Math.round(at - trueNow())} ms early`)
  }
  const program = async (node) => {
    const cluster = await node.join()
    const options = { store: node.store.entities, env: { ran }, ring: { slots: 16 } }
    types[node.index] = entities(cluster, 'timers', Timer, options)
  }
  await simulate({ nodes: 3 + (seed % 3), seed, program }, async (world) => {
    const epochMs = Date.now() - world.now
    trueNow = () => epochMs + world.now
    const each = (call) =>
      world.node(0).run(() => {
        return Promise.all(Array.from({ length: TIMERS }, (_, at) => call(types[0].get(`k${at}`))))
      })
    await world.sleep(12_000)
    const endMs = world.now + SPAN_MS + 5 * PERIOD_MS
    await each((timer) => timer.start(Math.ceil(trueNow() + Math.random() * SPAN_MS), pick([1, 5])))
    for (const left = incidentsOf(world); left.length > 0;) {
      await left.splice(Math.floor(Math.random() * left.length), 1)[0]()
      await world.sleep(Math.random() * 12_000)
    }
    await world.sleep(Math.max(0, endMs - world.now))
    const isDone = async () => (await each((timer) => timer.left())).every((left) => left === 0)
    for (let ms = 0; ms < MAX_LATE_MS && !(await isDone()); ms += 10_000) await world.sleep(10_000)
    if (!(await isDone())) violations.push('an alarm has not run')
  })
  return violations
}

t.test('every alarm runs, and none runs early, while one clock at a time is wrong', async (t) => {
  const [first, count] = (process.env.SEEDS ?? `1,${rounds(60, 2)}`).split(',').map(Number)
  for (let seed = first; seed < first + count; seed++) t.same(await play(seed), [], `seed ${seed}`)
})
