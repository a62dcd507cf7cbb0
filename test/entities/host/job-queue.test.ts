import t from 'tap'
import { FLAG } from '../../../lib/entities/calls/call.js'
import { JobQueue } from '../../../lib/entities/host/job-queue.js'

function jobOf({ startedAt = 0, timeoutMs = 30_000, arrivedAt = 20_000, flags = 0 }): any {
  const call = { startedAt, flags, chain: [] }
  return { request: { kind: 'call' }, call, arrivedAt, endsAt: startedAt + timeoutMs }
}

/** Returns whether a job goes before a call that has started at 10 s, and has arrived at 20 s. */
function overtakes(fields: Parameters<typeof jobOf>[0]): boolean {
  const [queue, job] = [new JobQueue(), jobOf(fields)]
  queue.add(jobOf({ startedAt: 10_000 }))
  queue.add(job)
  return queue.first === job
}

t.test('a delayed call overtakes only the younger calls that have just arrived', async (t) => {
  t.ok(overtakes({ startedAt: 9_000, arrivedAt: 22_000 }))
  t.notOk(overtakes({ startedAt: 9_001 }), 'a similar age')
  t.notOk(overtakes({ arrivedAt: 22_001 }), 'a late arrival')
  t.notOk(overtakes({ startedAt: 10_000, timeoutMs: 15_000 }), 'a shorter timeout')
  t.notOk(overtakes({ timeoutMs: 40_000 }), 'an earlier start with the same deadline')
  t.notOk(overtakes({ flags: FLAG.message }), 'a message')
})
