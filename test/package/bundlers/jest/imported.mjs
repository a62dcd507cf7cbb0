// Tests that Jest runs as an ES module.
import timers, { setTimeout as namedSleep } from 'node:timers/promises'
import { simulate } from 'gyre/sim'

async function firesInVirtualTime(sleep) {
  let hasFired = false
  const program = () => sleep().then(() => (hasFired = true))
  await simulate({ nodes: 1, seed: 1, program }, (world) => world.sleep(90_000))
  return hasFired
}

test('a timer from the default export runs in virtual time', async () => {
  expect(await firesInVirtualTime(() => timers.setTimeout(60_000))).toBe(true)
})

test('a timer from a named import fails the simulation', async () => {
  const run = firesInVirtualTime(() => namedSleep(60_000, undefined, { ref: false }))
  await expect(run).rejects.toThrow(/node-0 started a real timer.*imported\.mjs:\d+/s)
})
