// A request on a reused connection is not covered by the connect timeout.
import { createServer } from 'node:http'
import { call, IS_FIXED, listen, roles, sleep, verdict } from './kit.js'

roles({
  server: () => listen(createServer((request, response) => response.end())),
  async client() {
    for (let calls = 0; ; calls++) {
      const signal = IS_FIXED ? AbortSignal.timeout(2_000) : undefined
      await call('/', { signal }).catch(() => verdict('gives up'))
      if (calls === 3) console.log('ready')
      await sleep(100)
    }
  },
})
