// The Moleculer server process for the `forward` benchmark. It echoes calls over Moleculer's TCP
// transporter.
import { ServiceBroker } from 'moleculer'
import { freePort } from '../report.js'

const urls = [`127.0.0.1:${await freePort()}/owner`, `127.0.0.1:${await freePort()}/client`]
const optionsOf = (nodeID) => ({
  nodeID,
  logger: false,
  transporter: { type: 'TCP', options: { udpDiscovery: false, urls } },
})
const broker = new ServiceBroker(optionsOf('owner'))
broker.createService({ name: 'bench', actions: { echo: ({ params }) => params.text } })
await broker.start()
process.send({ options: optionsOf('client') })
process.once('SIGTERM', () => void broker.stop().then(() => process.exit()))
