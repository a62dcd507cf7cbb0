// A leader that resumes after a pause overwrites its successor's value.
import { createServer } from 'node:http'
import { call, IS_FIXED, listen, roles, sleep, verdict } from './kit.js'

let newestToken = 0
let stored = 0

function handle({ url }, response) {
  if (url === '/lead') return response.end(String(++newestToken))
  const token = Number(url.slice(1))
  const isStale = token < stored
  if (!IS_FIXED || token === newestToken) stored = token
  if (isStale) verdict(stored === token ? 'accepts a stale write' : 'rejects a stale write')
  return response.end()
}

roles({
  server: () => listen(createServer(handle)),
  async client() {
    const token = await call('/lead', { method: 'POST' })
    for (;;) {
      await call(`/${token}`, { method: 'PUT' }).then(
        () => console.log('ready'),
        () => {},
      )
      await sleep(200)
    }
  },
})
