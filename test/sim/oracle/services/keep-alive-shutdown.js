// `close` keeps serving a connection that is busy at that moment, for as long as requests follow.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { call, IS_FIXED, listen, roles, sleep } from './kit.js'

roles({
  async server() {
    const stopping = once(process, 'SIGTERM')
    const server = createServer(async (request, response) => {
      console.log('busy')
      await stopping
      await sleep(100)
      response.end()
    })
    listen(server)
    await stopping
    if (IS_FIXED) server.maxRequestsPerSocket = 1
    server.close(() => process.exit())
  },
  async client() {
    for (;;) {
      await call('/').catch(() => {})
      await sleep(200)
    }
  },
})
