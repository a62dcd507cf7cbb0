import { join } from 'node:path'
import t from 'tap'
import { simulate } from '../../../sim/simulate/simulate.js'
import { entryOf } from '../exec/programs.js'
import { ENTRY_CASES } from './entry-cases.js'

const main = `
  import { ENTRY_CASES } from ${JSON.stringify(join(import.meta.dirname, 'entry-cases.js'))}
  console.log(JSON.stringify(await ENTRY_CASES[process.argv[2]]()))`

t.test('the sockets and fetch of an entry file agree with real ones', async (t) => {
  const entry = entryOf(t, { 'main.mjs': main })
  for (const [name, run] of Object.entries(ENTRY_CASES)) {
    const program = (node) => node.exec(entry, { args: [name] })
    const output = await simulate({ nodes: 1, program }, async (world) => {
      await world.sleep(1_000)
      return world.node(0).output
    })
    t.strictSame(output, [JSON.stringify(await run())], name)
  }
})
