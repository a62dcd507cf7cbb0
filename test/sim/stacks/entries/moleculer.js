import { ServiceBroker } from 'moleculer'
import { HOST, HOSTS, PORT, probe } from './kit.js'

const options = { udpDiscovery: false, urls: HOSTS.map((host) => `${host}:${PORT}/${host}`) }
const broker = new ServiceBroker({ nodeID: HOST, transporter: { type: 'TCP', options } })
broker.createService({ name: HOST, actions: { add: ({ params }) => params.number + 1 } })
await broker.start()
probe(() => broker.call('node-1.add', { number: 1 }, { timeout: 5_000 }))
