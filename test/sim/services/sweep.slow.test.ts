import t from 'tap'
import { HTTP_SERVICES } from './http-services.js'
import { runService } from './service-run.js'
import { SOCKET_SERVICES } from './socket-services.js'

// The short form of sweep.js.

const services = { ...HTTP_SERVICES, ...SOCKET_SERVICES }
const SEEDS = { httpOnRing: [1, 2], 'socket.io': [3, 9], chat: [1, 2], presence: [3], carts: [4] }

for (const [name, seeds] of Object.entries(SEEDS)) {
  t.test(`the clients of ${name} see no broken guarantee under random faults`, async (t) => {
    for (const seed of seeds)
      await t.resolves(runService(services[name], seed), `seed ${seed} passes`)
  })
}
