import { AsyncResource } from 'node:async_hooks'
import t from 'tap'
import { simulate } from '../../../../sim/index.js'

const run = (main) => simulate({ nodes: 1 }, main)

t.test('until fails at its deadline, even if an evaluation is in flight', (t) =>
  run(async (world) => {
    const slowly = (ms) => world.until(() => world.sleep(ms).then(() => true), 10_000)
    await slowly(10_000)
    await t.rejects(slowly(10_500), {
      code: 'USAGE',
      message: /false after 10000 ms \(the evaluation that began at 10000 ms had not finished/,
    })
    t.equal(world.now, 20_011)
    await t.rejects(world.until(() => new Promise(() => {}), 0))
    await t.resolves(world.until(async () => true, 0))
    const dueMs = world.now + 1_000
    await t.resolves(world.until(async () => world.now >= dueMs, 995))
  }),
)

t.test('the deadline of a process does not fire after the process has been killed', (t) =>
  run(async (world) => {
    const hang = () => world.until(() => new Promise(() => {}), 1_000).catch(t.fail)
    void world.node(0).run(hang)
    world.kill(0)
    await t.resolves(world.sleep(2_000))
  }),
)

t.test('a test that ends during a wait fails, unless something awaits that wait', async (t) => {
  const never = (world) => world.until(() => false, 1_000)
  await t.rejects(
    run(async (world) => void never(world)),
    { code: 'INCOMPLETE', message: /until was still waiting; await the call: \(\) ?=> ?false/ },
  )
  for (const main of [
    (world) => Promise.race([never(world), world.sleep(10)]),
    (world) => Promise.race([(async () => void (await never(world)))(), world.sleep(10)]),
    async (world) => void never(world).catch(String),
    (world) => (void world.until(() => world.now > 10, 1_000), world.sleep(50)),
    async (world) => void world.node(0).run(() => never(world)),
  ])
    await t.resolves(run(main), String(main))
})

t.test('until without a deadline waits for an evaluation of any length', (t) =>
  run(async (world) => {
    await world.until(() => world.sleep(30_000).then(() => true), Infinity)
    t.equal(world.now, 30_000)
  }),
)

t.test('the deadline also applies to a call from outside the simulated code', (t) => {
  const outside = new AsyncResource('outside')
  return run(async (world) => {
    const hang = () => world.until(() => new Promise(() => {}), 1_000)
    const failure = outside.runInAsyncScope(hang).catch(({ message }) => [world.now, message])
    await world.sleep(2_000)
    t.match(await failure, [1_011, /still false after 1000 ms/])
  })
})
