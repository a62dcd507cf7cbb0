import t from 'tap'
import { EntityHost } from '../../../../lib/entities/host/entity-host.js'
import { WorkSupervisor } from '../../../../lib/entities/host/work-supervisor.js'
import { LossDetector } from '../../../../lib/entities/stores/loss-detector.js'
import { WriteMark } from '../../../../lib/entities/stores/write-mark.js'
import { MessageWorker } from '../../../../lib/entities/work/message-worker.js'
import { WakeScheduler } from '../../../../lib/entities/work/wake-scheduler.js'
import { replace } from '../../../self-tests/plants/plant.js'
import { rounds } from '../../../support/rounds.js'
import { isSoak } from '../../../support/soak.js'
import { type RewindPlan, runRewind } from './rewind-run.js'
import { type TaskRewindPlan, runTaskRewind } from './task-rewind-run.js'

// The database returns to an earlier moment while the hosts keep running.

const AGES_MS = [10, 50, 200, 400, 2_000, 30_000, isSoak ? 3_600_000 : 120_000]
const OUTAGES_MS = [0, 0, 300, 0, 6_000]
const EVENTS = [undefined, 'join', 'leave', 'kill'] as const

/** The lengths of the lists share no factor, so the seeds cover their combinations. */
function planOf(seed: number): RewindPlan {
  const ageMs = AGES_MS[seed % AGES_MS.length]
  return {
    ageMs,
    isQuiet: seed % 2 === 0,
    outageMs: OUTAGES_MS[seed % OUTAGES_MS.length],
    isShared: seed % 3 !== 0,
    event: ageMs >= 30_000 ? EVENTS[Math.floor(seed / 14) % EVENTS.length] : undefined,
  }
}

t.test('each restored message outside the gap is applied once or listed as dropped', async (t) => {
  const totals = { messages: 0, protected: 0, dropped: 0, vanished: 0 }
  for (let seed = 1; seed <= rounds(250, 14); seed++) {
    const plan = planOf(seed)
    const result = await runRewind(plan, seed).catch((error: Error) => error)
    if (result instanceof Error) {
      t.fail(`seed ${seed}, ${JSON.stringify(plan)}: ${result.message.split('\n')[0]}`)
      continue
    }
    totals.messages += result.messages
    totals.dropped += result.dropped
    totals.vanished += result.vanished
    if (result.isProtected) totals.protected += result.messages
  }
  t.comment(JSON.stringify(totals))
  t.ok(totals.protected > 0 && totals.dropped > 0, 'both outcomes have occurred')
})

const TASK_AGES_MS = [0, ...AGES_MS.slice(0, -1)]

function taskPlanOf(seed: number): TaskRewindPlan {
  const { outageMs, isShared } = planOf(seed)
  const ageMs = TASK_AGES_MS[seed % TASK_AGES_MS.length]
  return { ageMs, outageMs, isShared, event: EVENTS[seed % EVENTS.length] }
}

t.test('no task completes without its confirmed writes and their messages', async (t) => {
  let restarts = 0
  for (let seed = 1; seed <= rounds(250, 14); seed++) {
    const plan = taskPlanOf(seed)
    const result = await runTaskRewind(plan, seed).catch((error: Error) => error)
    if (typeof result === 'number') restarts += result
    else t.fail(`seed ${seed}, ${JSON.stringify(plan)}: ${result.message.split('\n')[0]}`)
  }
  t.ok(restarts > 0, `${restarts} tasks have started again`)
})

t.test('in the gap, a message vanishes', async (t) => {
  const plan = { ageMs: 10, isQuiet: false, outageMs: 0, isShared: true }
  for (let seed = 1; seed <= 20; seed++)
    if ((await runRewind(plan, seed)).vanished > 0) return t.pass(`seed ${seed}`)
  t.fail('the gap seems to be closed, so remove it from the guarantee')
})

const DETECTED: RewindPlan = { ageMs: 2_000, isQuiet: true, outageMs: 0, isShared: true }
const UNDETECTED: RewindPlan = { ...DETECTED, isShared: false }
const skip = () => (): void => {}

const BUGS: Record<string, readonly [plant: () => () => void, RewindPlan, violation: RegExp]> = {
  'a rejected message is treated as delivered': [
    () => replace(MessageWorker, 'keepRestored', () => async () => {}),
    UNDETECTED,
    /has vanished/,
  ],
  'a rejected message is not treated as a loss': [
    () => replace(LossDetector, 'restored', skip),
    UNDETECTED,
    /not reported as a loss/,
  ],
  'the mark is never written': [
    () => replace(WriteMark, 'written', skip),
    DETECTED,
    /not reported/,
  ],
  'floors are sent without a check': [
    () => replace(LossDetector, 'verify', () => async () => true),
    DETECTED,
    /was dropped/,
  ],
  'the sequence continues': [
    () => replace(WorkSupervisor, 'recoverFromLoss', skip),
    DETECTED,
    /was dropped/,
  ],
  'no sweep follows a loss': [
    () => replace(WakeScheduler, 'sweepNow', skip),
    DETECTED,
    /has not resumed/,
  ],
  'the host is not repaired': [
    () => replace(EntityHost, 'recoverFromLoss', skip),
    DETECTED,
    /no watcher was reset/,
  ],
}

for (const [name, [plant, plan, violation]] of Object.entries(BUGS)) {
  t.test(`the sweep finds that ${name}`, async (t) => {
    t.teardown(plant())
    for (let seed = 1; seed <= 20; seed++) {
      const error = await runRewind(plan, seed).catch((thrown: Error) => thrown)
      if (error instanceof Error && violation.test(error.message)) return t.pass(`seed ${seed}`)
    }
    t.fail('no seed has found the bug')
  })
}
