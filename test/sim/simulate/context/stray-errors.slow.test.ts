import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { guardedEmit } from '../../../../sim/simulate/context/stray-errors.js'
import { running } from '../../exec/programs.js'
import { ESCAPES, escapeFromTurn, openLeaks } from '../leaky-entity.js'

// Tap's own listeners stay installed, so an error that reached them would fail the test.

for (const how of Object.keys(ESCAPES)) {
  t.test(`an error from ${how} in a turn is only a fault on its node`, async (t) => {
    const seen = await escapeFromTurn(how, true)
    t.has(seen, { up: [true, true, true], count: 0 })
    t.match(seen.outcome, /escaped/, 'the turn is rolled back')
    t.same(
      seen.faults.map((faults) => faults.length),
      [0, 1, 0],
    )
    t.match(seen.faults[1][0], /leaks\("k\d+"\)\.leak\(\).*escaped/)
  })

  t.test(`without containment, an error from ${how} ends only its node`, async (t) => {
    t.has(await escapeFromTurn(how, false), { up: [true, false, true], count: 0 })
  })
}

t.test('the failure of a nested call that nothing handles rolls its caller back', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const { call, faults } = await openLeaks(world, true)
    await t.rejects(
      call((stub) => stub.forgetCall(false)),
      /escaped/,
    )
    t.match(faults[1], [/forgetCall\(\) left an error unhandled and was rolled back/])
    await call((stub) => stub.forgetCall(true))
    t.equal(await call((stub) => stub.read()), 1, 'a handled failure does not prevent the commit')
  })
})

t.test('a run with stray errors has the same trace each time', async (t) => {
  for (const containErrors of [true, false]) {
    const first = await escapeFromTurn('a forgotten await', containErrors)
    t.same(await escapeFromTurn('a forgotten await', containErrors), first)
  }
})

t.test('an exception after the turn has finished ends its node, and is described', async (t) => {
  const run = simulate({ nodes: 3, allow: ['failed-processes'] }, async (world) => {
    const { call } = await openLeaks(world, true)
    await call((stub) => stub.throwLater())
    await world.sleep(100)
    t.same(
      [0, 1, 2].map((index) => world.node(index).up),
      [true, false, true],
    )
    await world.until(() => false, 10)
  })
  await t.rejects(run, /node-1 has exited with an uncaught error: escaped\n/)
})

t.test('the second fatal error of a process has no further effect', async (t) => {
  const run = simulate({ nodes: 3, allow: ['failed-processes'] }, async (world) => {
    const { call } = await openLeaks(world, false)
    await call((stub) => stub.rejectTwice())
    await world.until(() => false, 10)
  })
  await t.rejects(run, /node-1 has exited with an uncaught error: first\n/)
})

t.test('an exception outside a turn still fails the simulation', async (t) => {
  const fail = (): never => {
    throw new Error('not from a turn')
  }
  for (const isGlobal of [true, false]) {
    const run = simulate({ nodes: 3 }, async (world) => {
      await openLeaks(world, true)
      const node = world.node(1)
      node.run(() => (isGlobal ? setTimeout(fail, 5) : node.after(5, fail)))
      await world.sleep(100)
    })
    await t.rejects(run, /not from a turn/)
  }
})

t.test('the queues still pass arguments, and reject what is not a function', async (t) => {
  await simulate({ nodes: 1 }, async () => {
    t.equal(await new Promise((resolve) => process.nextTick(resolve, 7)), 7)
    t.throws(() => queueMicrotask(7 as never), { code: 'ERR_INVALID_ARG_TYPE' })
  })
})

t.test('an uncaught exception reaches only the listeners of its own process', async (t) => {
  const code = `process.on('uncaughtException', ({ message }) => console.log(message))
    setInterval(() => {}, 500)`
  const real: string[] = []
  const emit = guardedEmit((_, error) => real.push((error as Error).message) > 0)
  emit('uncaughtException', new Error('from the test runner'))
  const output = await running(t, { 'main.cjs': code }, (world) => {
    emit('uncaughtException', new Error('from the test'))
    world.node(0).run(() => emit('uncaughtException', new Error('from the process')))
    return world.node(0).output
  })
  t.same(real, ['from the test runner', 'from the test'])
  t.same(output, ['from the process'])
})
