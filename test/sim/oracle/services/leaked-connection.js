// A response that is never read keeps its connection, until the pool has none left.
import { once } from 'node:events'
import { Agent, createServer, get } from 'node:http'
import { IS_FIXED, listen, PORT, roles, SERVER, verdict } from './kit.js'

roles({
  server: () =>
    listen(createServer({ keepAliveTimeout: 60_000 }, (request, response) => response.end('ok'))),
  async client() {
    const agent = new Agent({ keepAlive: true, maxSockets: 2 })
    for (let calls = 0; calls < 3; calls++) {
      const [response] = await once(get({ host: SERVER, port: PORT, agent }), 'response')
      if (IS_FIXED) response.resume()
    }
    verdict('finishes')
  },
})
