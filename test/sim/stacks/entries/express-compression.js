import compression from 'compression'
import express from 'express'
import { get, PORT, probe } from './kit.js'

express()
  .use(compression())
  .get('/', (request, response) => response.send('x'.repeat(50_000)))
  .listen(PORT)
probe(async () => {
  const response = await get('/')
  return [response.headers.get('content-encoding'), (await response.text()).length]
})
