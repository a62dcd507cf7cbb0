import t from 'tap'
import { ScheduleEntity } from '../../lib/schedules/schedule-entity.js'
import { sleep } from '../entities/members.js'
import { rounds } from '../support/rounds.js'
import { withFleet } from './fleet.js'

// Disturbs four members at random, and judges only the ledger to which their jobs report.

/** The periods in seconds between which deploys switch the schedule `changing`. */
const PERIODS = [4, 6]
/** How long after a partition or a pause the members may still disagree about a runner. */
const RECOVERY_MS = 10_000
/** The steps of a clock in seconds with which a process can still join. */
const STEPS = [90, 7_200, -7_200]
const DAY_S = 86_400

const every = (seconds, work?) => ({ expression: `*/${seconds} * * * * *`, work })
const pick = (all) => all[Math.floor(Math.random() * all.length)]

function releaseOf(version) {
  return (index) => ({
    quick: every(2),
    slow: every(5, () => sleep(2_500)),
    flaky: every(10, async () => {
      if (Math.random() < 0.3) throw new Error('the job has failed')
    }),
    changing: every(PERIODS[version]),
    ...(index < 2 && { partial: every(3, () => sleep(300)) }),
  })
}

/** Returns the incidents. Each adds the period in which a finished attempt of some nodes may be repeated. */
function incidentsOf(fleet, excuses) {
  const { world } = fleet
  const excuse = (nodes, forMs = 0) =>
    excuses.push({ nodes, from: world.now, to: world.now + forMs })
  const restart = async (nodes, end, ms) => {
    excuse(nodes, 500)
    await Promise.all(nodes.map(end))
    await world.sleep(ms)
    nodes.forEach((index) => world.start(index))
  }
  const step = async (index, seconds, during) => {
    world.stepClock(index, seconds)
    await during()
    world.stepClock(index, -seconds)
  }
  return [
    (ms) => step(fleet.owner('quick'), pick([90, DAY_S, 90 * DAY_S]), () => world.sleep(ms)),
    (ms) =>
      step(pick(fleet.nodes), pick(STEPS), async () => {
        await restart([pick(fleet.nodes)], (index) => world[pick(['kill', 'crash'])](index), ms)
        await world.sleep(5_000)
      }),
    (ms) => restart([pick(fleet.nodes)], (index) => world.kill(index), ms),
    (ms) => restart([pick(fleet.nodes)], (index) => world.crash(index), ms),
    (ms) => restart(fleet.nodes, (index) => world.kill(index), ms),
    (ms) => restart(fleet.nodes, (index) => fleet.stop(index), ms),
    () => fleet.deploy(releaseOf(1), 2_000 + Math.random() * 3_000),
    (ms) => {
      const index = pick(fleet.nodes)
      excuse([index], ms + RECOVERY_MS)
      world.stall(index, ms)
      return world.sleep(ms)
    },
    async (ms) => {
      const side = [...new Set([pick(fleet.nodes), pick(fleet.nodes)])]
      excuse(fleet.nodes, ms + RECOVERY_MS)
      const heal = world.partition([side, fleet.nodes.filter((index) => !side.includes(index))])
      await world.sleep(ms)
      heal()
    },
  ]
}

/** Resolves with the violations of one run. */
async function play(seed): Promise<string[]> {
  let violations
  await withFleet({ nodes: 4, seed }, releaseOf(0), async (fleet, world) => {
    const excuses = []
    const epochMs = Date.now() - world.now
    await world.sleep(10_000)
    for (const left = incidentsOf(fleet, excuses); left.length > 0;) {
      const [incident] = left.splice(Math.floor(Math.random() * left.length), 1)
      await incident(Math.round(1_000 + Math.random() * 20_000))
      await world.sleep(4_000 + Math.random() * 10_000)
    }
    const until = Date.now() + 20_000
    const periods = { quick: [2], slow: [5], flaky: [10], partial: [3], changing: PERIODS }
    const hasCaughtUp = () =>
      Object.keys(periods).every((name) => fleet.finished(name).at(-1) >= until)
    // A run that several crashes have interrupted backs off.
    for (let seconds = 0; seconds < 2_000 && !hasCaughtUp(); seconds += 5) await world.sleep(5_000)
    violations = Object.entries(periods).flatMap(([name, seconds]) => {
      const attempts = fleet.attempts.filter((one) => one.name === name)
      const early = attempts.find(({ dueAt, beganAt }) => dueAt > epochMs + beganAt + 1)
      const found = judge(attempts, seconds, until, excuses)
      if (early) found.unshift(`${early.dueAt} ran early at ${early.beganAt}`)
      return found.map((text) => `${name}: ${text}`)
    })
    const [one, other] = fleet.finished('changing').slice(-2)
    if (other - one !== 1_000 * PERIODS[1]) violations.push('the new expression is not in force')
    fleet.nodes.forEach((index) => world.kill(index))
  })
  return violations
}

/** Whether `next` can follow `time` directly, if the period may change at any moment between them. */
function canFollow(time, next, periods) {
  const after = (periodMs) => (Math.floor(time / periodMs) + 1) * periodMs
  const [oldMs, newMs = oldMs] = periods.map((seconds) => 1_000 * seconds)
  return (
    next === after(oldMs) ||
    next === after(newMs) ||
    (next % newMs === 0 && next - newMs < after(oldMs))
  )
}

function judge(attempts, periods, until, excuses): string[] {
  const violations = []
  const isExcused = ({ node, beganAt, endedAt = beganAt }) =>
    excuses.some(
      ({ nodes, from, to }) => nodes.includes(node) && beganAt <= to && from <= endedAt + 1_000,
    )
  const finished = new Map()
  let latest = attempts[0]?.dueAt
  for (const attempt of attempts) {
    const { dueAt, beganAt } = attempt
    const earlier = finished.get(dueAt) ?? []
    if (!earlier.every(isExcused)) violations.push(`${dueAt} was doubled at ${beganAt}`)
    if ('endedAt' in attempt) finished.set(dueAt, [...earlier, attempt])
    if (dueAt < latest && !isExcused(attempt)) violations.push(`${dueAt} is out of order`)
    if (dueAt <= latest) continue
    if (!finished.get(latest)?.some(({ endedAt }) => endedAt <= beganAt))
      violations.push(`${latest} had not finished when ${dueAt} began`)
    if (!canFollow(latest, dueAt, periods))
      violations.push(`a time between ${latest} and ${dueAt} was skipped`)
    latest = dueAt
  }
  if (!(latest >= until)) violations.push('the schedule has stopped')
  return violations
}

t.test(
  'each due time finishes once, in order and not early through kills, partitions, deploys and clock steps',
  async (t) => {
    const [first, count] = (process.env.SEEDS ?? `1,${rounds(60, 2)}`).split(',').map(Number)
    for (let seed = first; seed < first + count; seed++)
      t.same(await play(seed), [], `seed ${seed}`)
  },
)

const { review } = ScheduleEntity.prototype
const PLANTS = {
  'forgets the times of an outage': [
    /was skipped/,
    {
      review() {
        const { table } = this.state
        if (table) table.cursor = Math.max(table.cursor, Date.now() - 4_000)
        return review.call(this)
      },
    },
  ],
  'takes a due time again after a move': [
    /was doubled/,
    {
      review() {
        const { table, unfinished } = this.state
        if (table && unfinished.length === 0 && !this.env.summaries.own.has(this.key))
          table.cursor--
        return review.call(this)
      },
    },
  ],
}

for (const [bug, [symptom, methods]] of Object.entries<any>(PLANTS)) {
  t.test(`the sweep fails if a schedule ${bug}`, async (t) => {
    Object.assign(ScheduleEntity.prototype, methods)
    t.teardown(() => void Object.assign(ScheduleEntity.prototype, { review }))
    t.match((await play(1)).join(), symptom)
  })
}
