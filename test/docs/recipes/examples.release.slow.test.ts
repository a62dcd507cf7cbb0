import t from 'tap'
import { HTTP_SERVICES, routedClients } from '../../sim/services/http-services.js'
import { NODES, programOf } from '../../sim/services/service-run.js'
import { SOCKET_SERVICES } from '../../sim/services/socket-services.js'
import { rounds } from '../../support/rounds.js'
import { sweepRecipe } from './recipe-run.js'

// test/sim/services/sweep.js runs the same services under the faults that target the protocols.

const services = {
  ...HTTP_SERVICES,
  ...SOCKET_SERVICES,
  // The guide warns that a POST can reach a second process if the owner's acknowledgement is lost.
  httpOnRing: { ...HTTP_SERVICES.httpOnRing, without: ['lost-response'] },
  lostAcks: { ...HTTP_SERVICES.httpOnRing, clients: routedClients(true) },
}
const GUARANTEES = {
  httpOnRing: 'httpOnRing runs a POST at most once',
  lostAcks: 'httpOnRing repeats no POST in one process, even if responses are lost',
  'socket.io': 'the events of Socket.IO keep their order, and never repeat',
  carts: 'the carts example counts each acknowledged item once',
  chat: 'the chat example shows one history to all clients',
  files: 'the files example keeps every acknowledged upload',
  compute: 'the compute example counts each prime once',
  webhooks: 'the webhooks example delivers every accepted webhook',
  'ai-chat': 'the AI chat example stores the answer that it has streamed',
  presence: 'the lists of the presence example converge',
  prices: 'the prices example returns to one owner for each price',
}

for (const [name, title] of Object.entries(GUARANTEES)) {
  const { clients, intervalMs, isInMemory, nodes = NODES } = services[name]
  const options = { nodes, program: programOf(services[name]), durationMs: 40_000 }
  const { without = isInMemory ? ['outage'] : [] } = services[name]
  sweepRecipe(t, title, { clients, intervalMs, isInMemory, options }, rounds(30, 1), { without })
}
