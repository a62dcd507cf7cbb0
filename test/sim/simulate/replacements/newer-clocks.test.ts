import crypto from 'node:crypto'
import t from 'tap'
import { simulate } from '../../../../sim/simulate/simulate.js'
import { running } from '../../exec/programs.js'

t.test('every function of Temporal.Now follows the wall clock of its node', async (t) => {
  const names = ['instant', 'zonedDateTimeISO', 'plainDateISO', 'plainTimeISO', 'plainDateTimeISO']
  const { Now } = globalThis.Temporal
  const { instant } = Now
  t.same(Object.getOwnPropertyNames(Now).toSorted(), [...names, 'timeZoneId'].toSorted())
  const code = `setTimeout(({ Now }) => {
    for (const one of [Now.instant(), Now.zonedDateTimeISO()]) console.log(one.epochMilliseconds - Date.now())
    console.log(new Date(Date.now() + 9 * 3600000).toISOString())
    console.log(String(Now.plainDateTimeISO('+09:00')))
    console.log(String(Now.plainDateISO('+09:00')) + 'T' + String(Now.plainTimeISO('+09:00')))
  }, 2000, Temporal)`
  const output = await running(t, { 'main.cjs': code }, async (world) => {
    world.stepClock(0, 100_000)
    await world.sleep(2_000)
    return world.node(0).output.map((line) => line.slice(0, 19))
  })
  t.same(output, ['0', '0', output[2], output[2], output[2]])
  t.equal(Now.instant, instant, 'the real clock returns after the simulation')
})

t.test('randomUUIDv7 contains the virtual time, and depends only on the seed', async (t) => {
  const idsOf = (seed) =>
    simulate({ nodes: 1, seed }, async (world) => {
      await world.sleep(1_234)
      return [Date.now(), crypto.randomUUIDv7(), crypto.randomUUIDv7()]
    })
  const [ms, first, second] = await idsOf(1)
  t.match(first, /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/)
  t.equal(parseInt(first.replace('-', ''), 16), ms)
  t.not(first, second)
  t.same(await idsOf(1), [ms, first, second])
  t.not((await idsOf(2))[1], first)
})
