import t from 'tap'
import { nextStep } from '../../../../lib/cluster/rings/slots/run-holds.js'

// Tests the pure policy for busy slots. Every drain has begun at time 0, and a run has no caller by default.

const DEFAULTS = {
  drainMs: 10_000,
  isDrainMsSet: false,
  leaveMs: 25_000,
  longestMs: 4_000,
  leaveEndsAt: Infinity,
  endsAt: Infinity,
}
const LEAVE = { leaveEndsAt: 20_000, endsAt: 20_000 }
const WAITING = { hasDeadline: true, isAborted: false }
const [SERVE, GIVE_UP] = [{ name: 'serve' }, { name: 'give-up' }]
const hold = (passMs) => ({ name: 'hold', passMs })

/** Each case has the changes to the moment, the start and the caller of the only run, and the step. */
const WHILE_SERVING = {
  'a slot keeps serving while there is time to spare': [{ now: 1_000 }, [0], SERVE],
  'a hold starts once a later run might exceed the limit': [
    { now: 1_000, longestMs: 16_000 },
    [0],
    hold(500),
  ],
  'a slot keeps serving beside a run that hangs': [{ now: 20_000 }, [0], SERVE],
  'a leave holds even a slot whose run hangs': [{ now: 14_000, ...LEAVE }, [0], hold(3_000)],
  'a run that has started during the drain needs a hold': [{ now: 10_000 }, [9_000], hold(0)],
}
const IN_A_HOLD = {
  'nothing passes beside a short run': [{ now: 3_000 }, [0], hold(0)],
  'work passes beside a run that slowestMs has announced': [
    { now: 3_000, longestMs: 60_000, leaveMs: 125_000 },
    [0],
    hold(1_500),
  ],
  'a hold lasts for as long as the caller waits': [{ now: 100_000 }, [0, WAITING], hold(50_000)],
  'a run without a deadline gets leaveMs': [{ now: 25_000 }, [0], GIVE_UP],
  'a run without a waiting caller gets drainMs': [
    { now: 10_000 },
    [0, { isAborted: true }],
    GIVE_UP,
  ],
  'a given drainMs overrides the caller': [
    { now: 10_000, isDrainMsSet: true },
    [0, WAITING],
    GIVE_UP,
  ],
  'the end of a leave overrides the caller': [{ now: 20_000, ...LEAVE }, [0, WAITING], GIVE_UP],
}

for (const [cases, earlierBy] of [
  [WHILE_SERVING, 0],
  [IN_A_HOLD, undefined],
]) {
  for (const [title, [moment, [startedAt, caller], step]] of Object.entries(cases)) {
    t.test(title, async (t) => {
      const drain = { since: 0, earlierBy, runs: () => [{ startedAt, caller }] }
      t.same(nextStep(drain, { ...DEFAULTS, ...moment }), step)
    })
  }
}
