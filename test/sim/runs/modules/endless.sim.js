// A simulation that fails differently for each seed. Seed 2 hangs, seed 4 rejects with a string,
// seed 5 causes an unhandled rejection, and seed 6 terminates its thread.
import { AsyncResource } from 'node:async_hooks'
import { simulation } from 'gyre/sim'

// Bind the call to the outer context, because `process.exit` throws inside a simulation.
const exit = AsyncResource.bind(() => process.exit(0))

export default simulation({ nodes: 1 }, async (world) => {
  // Block forever without using CPU time.
  while (world.seed === 2) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000)
  await world.sleep(10)
  if (world.seed === 5) void Promise.reject(new Error('stray'))
  if (world.seed === 6) await exit()
  await world.sleep(10)
  if (world.seed === 4) await Promise.reject('a text')
})
