import t from 'tap'
import { simulate } from '../../../sim/simulate/simulate.js'
import { SOCKET_CASES } from './socket-cases.js'

for (const [name, run] of Object.entries(SOCKET_CASES)) {
  t.test(`simulated sockets agree with real ones on ${name}`, async (t) => {
    const simulated = await simulate({ nodes: 1 }, (world) => world.node(0).run(run))
    t.strictSame(simulated, await run())
  })
}
