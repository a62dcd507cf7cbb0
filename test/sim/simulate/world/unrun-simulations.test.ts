import { fileURLToPath } from 'node:url'
import t, { type Test } from 'tap'
import { simulation } from '../../../../sim/index.js'

const THIS_FILE = fileURLToPath(import.meta.url)

/** Calls `define` while `main` is the main file, and then the exit listeners that it has added. */
async function defineAndExit(t: Test, main: string | undefined, define: () => void): Promise<void> {
  const earlier = process.listeners('beforeExit')
  const { restore } = t.intercept(process, 'argv', { value: [process.execPath, main] })
  define()
  restore()
  for (const listener of process.listeners('beforeExit').filter((one) => !earlier.includes(one))) {
    process.off('beforeExit', listener)
    await listener(0)
  }
}

t.test('each simulation of the main file runs once before the process exits', async (t) => {
  const seeds: number[] = []
  await defineAndExit(t, THIS_FILE, () => {
    simulation({ nodes: 1 }, async ({ seed }) => seeds.push(seed))
    simulation({ nodes: 1, seed: 7 }, async ({ seed }) => seeds.push(seed))
  })
  t.same(seeds, [1, 7])
})

t.test('the run at the exit injects the faults that faultsFor returns for its seed', async (t) => {
  const up: boolean[] = []
  await defineAndExit(t, THIS_FILE, () => {
    const defined = simulation({ nodes: 3, seed: 2, program() {} }, async (world) => {
      await world.sleep(20)
      up.push(...[0, 1, 2].map((index) => world.node(index).up))
    })
    Object.assign(defined, { faultsFor: (seed) => [{ kind: 'kill', atMs: 10, nodes: [seed] }] })
  })
  t.same(up, [true, true, false])
})

t.test('no simulation runs at the exit of a process without a main file', async (t) => {
  let runs = 0
  await defineAndExit(t, undefined, () => simulation({ nodes: 1 }, async () => runs++))
  t.equal(runs, 0)
})
