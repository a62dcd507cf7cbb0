import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import express from 'express'
import StatsD from 'hot-shots'
import { get, PORT, probe } from './kit.js'

const collector = createSocket('udp4').bind(8125)
const metrics = new StatsD({ host: 'node-0', port: 8125 })
express()
  .get('/', (request, response) => {
    metrics.increment('hits')
    response.end()
  })
  .listen(PORT)
probe(async () => {
  const [[datagram]] = await Promise.all([once(collector, 'message'), get('/')])
  return String(datagram).trim()
})
