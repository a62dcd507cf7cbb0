import { join } from 'node:path'
import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { checkStack } from './stack-check.js'

// These stacks need only the packages of the long tests. The soak runs all stacks with all.js.
for (const name of ['express-static', 'prom-client', 'undici']) {
  t.test(`the stack ${name} responds correctly, recovers from faults and repeats`, async (t) => {
    await t.resolves(checkStack(simulate, join(import.meta.dirname, 'entries'), name, 1))
  })
}
