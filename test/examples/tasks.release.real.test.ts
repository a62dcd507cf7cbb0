import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { type ExampleProcess, startExample, stopExample } from '../support/example-process.js'
import { until } from '../support/until.js'

// Kills the processes of the examples that use tasks.

async function start(t: Test, name: string, id: string): Promise<ExampleProcess> {
  const flags = ['--id', id, '--seed', `local:${name}-${process.pid}`]
  const example = await startExample(`${name}/server.js`, flags)
  t.teardown(() => stopExample(example, 'SIGKILL'))
  return example
}

t.test('compute: the count of primes is right although two processes are killed', async (t) => {
  const [LIMIT, PRIMES] = [200_000_000, 11_078_937]
  const all = await Promise.all(['c0', 'c1', 'c2'].map((id) => start(t, 'compute', id)))
  const url = `http://127.0.0.1:${all[0].ready.port}`
  const progress = async (method = 'GET'): Promise<{ percent: number; primes: number }> => {
    return (await fetch(`${url}/${LIMIT}`, { method })).json() as never
  }
  const reach = async (percent: number): Promise<number> => {
    for (; ; await sleep(10)) {
      const now = await progress()
      if (now.percent >= percent) return now.percent
    }
  }
  t.equal((await fetch(`${url}/many`)).status, 400)
  await progress('POST')
  t.ok((await reach(10)) < 100, 'the first kill interrupts the job')
  await stopExample(all[1], 'SIGKILL')
  // By the time that the killed process's parts have advanced, their backups have been restored.
  t.ok((await reach(75)) < 100, 'the second kill interrupts the job')
  await stopExample(all[2], 'SIGKILL')
  await reach(100)
  t.has(await progress('POST'), { percent: 100, primes: PRIMES })
})

t.test('compute: every process works, including one that joins during the job', async (t) => {
  const [{ ready }] = await Promise.all(['d0', 'd1'].map((id) => start(t, 'compute', id)))
  // The job outlasts the test.
  const url = `http://127.0.0.1:${ready.port}/5000000000`
  const workers = async (method = 'GET'): Promise<string[]> => {
    const { steps }: any = await (await fetch(url, { method })).json()
    return Object.keys(steps).sort()
  }
  await workers('POST')
  await until(async () => (await workers()).length === 2)
  await start(t, 'compute', 'd2')
  await until(async () => (await workers()).length === 3)
  t.same(await workers(), ['d0', 'd1', 'd2'])
})
