import { EventEmitter } from 'node:events'
import t from 'tap'
import { RepetitionAudit } from '../../entities/repetition-audit.js'

/** Each step is the time of a run, or an event of the ring. */
function audit(kind: 'alarm' | 'message' | 'task', steps: (number | string)[]): string[] {
  const [ring, violations] = [new EventEmitter(), [] as string[]]
  const repetitions = new RepetitionAudit((violation) => violations.push(violation))
  repetitions.watch(ring as never)
  for (const step of steps) {
    if (typeof step === 'string') ring.emit(step)
    else repetitions.started(kind, 'a', step)
  }
  return violations
}

t.test('work may be repeated after its backoff or a change of ownership', async (t) => {
  t.same(audit('alarm', [0, 0, 1_000, 3_000]), [])
  t.same(audit('task', [0, 1, 'acquire', 2, 3, 'invalidate', 4]), [])
  t.same(audit('message', [...Array(10).fill(0), 1_000]), [])
})

t.test('work that is repeated sooner is a violation', async (t) => {
  t.match(audit('alarm', [0, 0, 1_000, 2_000]), [/the alarm a has run 4 times/])
  t.match(audit('task', [0, 15_000, 30_000, 45_000]), [/4 times/])
  t.match(audit('message', Array(11).fill(0)), [/11 times/])
})
