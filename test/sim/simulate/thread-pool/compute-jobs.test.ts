// The private objects differ between versions of Node.js, so these tests imitate each form.
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import {
  simulateCryptoJob,
  simulateZlibHandle,
} from '../../../../sim/simulate/thread-pool/compute-jobs.js'

/** Returns the jobs of a process, which receive their results only when the test delivers them. */
function heldJobs() {
  const held: (() => Promise<void>)[] = []
  const adopt = (job, succeed, fail) => held.push(() => job.start().then(succeed, fail))
  return { jobs: { adopt } as never, held }
}

t.test('a crypto job that returns a promise settles only when the simulator allows', async (t) => {
  for (const [run, expected] of [
    [async (text) => `digest of ${text}`, 'digest of tea'],
    [() => Promise.reject(new Error('invalid key')), 'failed: invalid key'],
  ] as const) {
    const { jobs, held } = heldJobs()
    const job = { run }
    t.ok(simulateCryptoJob(job, jobs))
    let outcome = 'pending'
    const settled = job.run('tea').then(
      (result) => (outcome = result),
      ({ message }) => (outcome = `failed: ${message}`),
    )
    await setImmediate()
    t.equal(outcome, 'pending')
    await Promise.all([held[0](), settled])
    t.equal(outcome, expected)
  }
})

t.test('a crypto job without a callback returns its result immediately', async (t) => {
  const { jobs, held } = heldJobs()
  const job = { run: () => 'digest' }
  simulateCryptoJob(job, jobs)
  t.same([job.run(), held], ['digest', []])
})

t.test('an object that lacks a private method is reported and left unchanged', async (t) => {
  const native = { init() {}, write() {}, close() {} }
  const before = { ...native }
  t.equal(simulateCryptoJob(native, heldJobs().jobs), false)
  t.equal(simulateZlibHandle(native), false)
  t.ok(Object.entries(native).every(([name, method]) => before[name] === method))
})

t.test('outside a simulated process, a compression stream uses the thread pool', async (t) => {
  const calls: string[] = []
  const record = (name: string) => (chunk: unknown) => calls.push(`${name} ${chunk}`)
  const handle = {
    init(_written: () => void) {},
    write: record('write'),
    writeSync: record('writeSync'),
    close() {},
  }
  t.ok(simulateZlibHandle(handle))
  handle.init(() => {})
  handle.write('tea')
  t.same(calls, ['write tea'])
})
