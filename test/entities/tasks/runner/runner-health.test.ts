import t from 'tap'
import { RunnerHealth } from '../../../../lib/entities/tasks/runner/runner-health.js'

function setUp() {
  const time = { now: 0 }
  const health = new RunnerHealth({ now: () => time.now, after: () => () => {} } as never, () => {})
  const run = (outcomes: string) => {
    for (const one of outcomes) health.started('job')(one === 'x' ? 'failed' : 'completed')
    return health.healthStateOf('job')
  }
  return { time, health, run }
}

t.test('a runner pauses after four failures, for growing times, until one success', async (t) => {
  const { time, health, run } = setUp()
  t.same([run('xxx'), run('x'), health.healthStateOf('other')], ['healthy', 'paused', 'healthy'])
  const pauses = Array.from({ length: 6 }, () => {
    const from = time.now
    while (health.healthStateOf('job') === 'paused') time.now += 50
    health.reserved('job')
    run('x')
    return time.now - from
  })
  t.same(pauses, [250, 1_000, 4_000, 16_000, 60_000, 60_000])
  t.same([run('.'), run('xxxx')], ['healthy', 'paused'], 'a breakdown is not treated as usual')
})

t.test('a runner whose inputs often fail needs a longer streak', async (t) => {
  const { run } = setUp()
  run('x..x...x..'.repeat(30))
  t.same([run('x'.repeat(9)), run('x')], ['healthy', 'paused'])
})

t.test('attempts that are still running outweigh quick failures', async (t) => {
  const { health, run } = setUp()
  for (let count = 0; count < 10; count++) health.started('job')
  t.same([run('x'.repeat(20)), run('x')], ['healthy', 'paused'])
})

t.test('a streak ends if it is forgiven, and stops counting after two quiet minutes', async (t) => {
  const { time, health, run } = setUp()
  run('xxxx')
  time.now += 120_000
  t.same([run(''), run('x')], ['healthy', 'paused'])
  health.forgive('job')
  t.same([run('x'.repeat(31)), run('x')], ['healthy', 'paused'])
})

t.test('a runner stalls after twice its usual duration, within 5 and 60 s', async (t) => {
  const stallsAfter = (...durations: number[]) => {
    const { time, health } = setUp()
    for (const ms of durations) {
      const end = health.started('job')
      time.now += ms
      end('completed')
    }
    health.started('job')
    const from = time.now
    while (!health.hasStalled('job')) time.now += 1_000
    return time.now - from
  }
  t.same(
    [stallsAfter(), stallsAfter(50), stallsAfter(8_000, 16_000), stallsAfter(300_000)],
    [5_000, 5_000, 20_000, 60_000],
  )
  t.ok(setUp().health.hasStalled('job'), 'it has never started such a task')
})
