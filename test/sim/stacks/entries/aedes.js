import { createServer } from 'node:net'
import { Aedes } from 'aedes'
import mqtt from 'mqtt'
import { PEER, PORT, probe } from './kit.js'

createServer((await Aedes.createBroker()).handle).listen(PORT)
const client = mqtt.connect(`mqtt://${PEER}`)
client.on('error', () => {}).on('connect', () => client.subscribe('greetings', { qos: 1 }))
probe(() => {
  client.publish('greetings', 'hi', { qos: 1 })
  return new Promise((resolve) => client.once('message', (topic, body) => resolve(String(body))))
})
