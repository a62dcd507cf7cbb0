import express from 'express'
import { collectDefaultMetrics, register } from 'prom-client'
import { get, PORT, probe } from './kit.js'

collectDefaultMetrics()
express()
  .get('/', (request, response) => register.metrics().then((text) => response.send(text)))
  .listen(PORT)
probe(async () => (await (await get('/')).text()).includes('process_cpu'))
