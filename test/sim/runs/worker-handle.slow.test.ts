import t from 'tap'
import { modulePlan, UnloadableError } from '../../../sim/runs/module-run.js'
import { WorkerHandle } from '../../../sim/runs/worker-handle.js'
import { entryOf } from '../exec/programs.js'

const SIMULATION = `export default { options: { nodes: 1 }, async main() {} }`

t.test(
  'a worker survives a file that it cannot load, and fails every run after its exit',
  async (t) => {
    const worker = new WorkerHandle('thread')
    t.teardown(() => worker.stop())
    const run = (source: string, seed: number, cleans: boolean) => {
      const file = entryOf(t, { 'a.sim.mjs': source })
      const plan = modulePlan(file, { options: { nodes: 1 }, main: async () => {} }, seed)
      return worker.run({ job: { plan, seed }, cleans }, Infinity)
    }
    const error = await run(`throw new Error('no database')`, 1, false).catch(Object)
    t.ok(error instanceof UnloadableError)
    t.match(error.message, /^cannot load .*a\.sim\.mjs: no database$/)
    for (const cleans of [false, true]) {
      t.has(await run(SIMULATION, 1, cleans), { summary: { verdict: 'pass' }, isClean: cleans })
    }
    for (const seed of [2, 3]) {
      const { summary } = await run(seed === 2 ? 'process.exit()' : SIMULATION, seed, true)
      t.has(summary, { seed, first: { what: 'the simulation terminated its worker thread' } })
    }
  },
)
