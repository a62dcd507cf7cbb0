import t from 'tap'
import { startExample, stopExample } from '../support/example-process.js'
import { until } from '../support/until.js'

t.test(
  'the cron example keeps running its job after the owner is killed, and skips no time',
  async (t) => {
    const args = (id: string): string[] => ['--id', id, '--profile', 'local']
    const first = await startExample('cron/scheduler.js', args('c0'))
    // The kill then follows the other members' start immediately.
    await until(() => first.lines.filter(({ ran }) => ran).length >= 2)
    const seed = ['--seed', first.ready.endpoint]
    const others = await Promise.all(
      ['c1', 'c2'].map((id) => startExample('cron/scheduler.js', [...args(id), ...seed])),
    )
    const all = [first, ...others]
    t.teardown(() => all.forEach(({ child }) => child.kill('SIGKILL')))
    const runs = (): string[] =>
      all.flatMap(({ lines }) => lines.flatMap(({ ran }) => (ran ? [String(ran)] : [])))
    const before = runs()
    const owner = all.find(({ lines }) => lines.some(({ ran }) => ran)) ?? first
    await stopExample(owner, 'SIGKILL')
    await until(() => runs().length >= before.length + 3)
    const times = [...new Set(runs())].map(Date.parse).toSorted()
    t.equal(times.at(-1) - times[0], 1_000 * (times.length - 1))
  },
)
