import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { ProgressWatch } from './progress-watch.js'
import { describeProgress, runTestProcess } from './test-process.js'

function run(test, name, code, timeoutSeconds) {
  const files = [join(test.testdir({ 'job.js': code }), 'job.js')]
  return runTestProcess({ name: `runner/${name}`, files, kind: 'real', timeoutSeconds }, false)
}

t.test('only an assertion restarts the timeout', async (t) => {
  const log = join(t.testdir({ log: '' }), 'log')
  const watch = new ProgressWatch(log, 1_000)
  for (const nowMs of [1e6, 2e6, 3e6]) {
    appendFileSync(log, '    ok 1 - holds\n')
    t.notOk(watch.poll(nowMs))
  }
  appendFileSync(log, 'retrying\n')
  t.notOk(watch.poll(3e6 + 999))
  t.ok(watch.poll(3e6 + 1_000))
})

t.test('a stuck process is shown as running, and then fails with a timeout', async (t) => {
  const result = run(t, 'stuck', 'setInterval(() => console.log("waiting"), 100)', 1)
  t.equal(describeProgress(), 'runner/stuck (0 assertions)')
  t.has(await result, { failed: 1, hasTimedOut: true })
  t.equal(describeProgress(), '')
})

t.test('a crash is not reported as a timeout', async (t) => {
  const result = await run(t, 'crash', 'process.kill(process.pid, "SIGKILL")', 600)
  t.has(result, { failed: 1, hasTimedOut: false, status: 'SIGKILL' })
})
