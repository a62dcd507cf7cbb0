import { once } from 'node:events'
import fs from 'node:fs'
import { createServer } from 'node:net'
import t from 'tap'
import { listenerIdsOf } from '../../../lib/adapters/sidecar/listener-ids.js'
import { freePort } from '../../support/free-port.js'

const linux = { skip: process.platform !== 'linux' && 'only Linux reveals the listening socket' }

async function listen(t, options) {
  const server = createServer().listen(options)
  t.teardown(() => server.close())
  await once(server, 'listening')
}

t.test("only the sockets that can serve a service's address identify it", linux, async (t) => {
  const port = await freePort()
  const countOf = async (host) => (await listenerIdsOf(`http://${host}:${port}`)).length
  const count = () => Promise.all(['127.0.0.1', '[::1]', 'localhost', '127.0.0.2'].map(countOf))
  await listen(t, { host: '127.0.0.2', port })
  t.same(await count(), [0, 0, 0, 1])
  await listen(t, { host: '::1', port })
  t.same(await count(), [0, 1, 1, 1])
  for (const _ of [1, 2]) await listen(t, { host: '127.0.0.1', port, reusePort: true })
  t.same(await count(), [2, 1, 3, 1])
  for (const host of ['0.0.0.0', '::', '::ffff:127.0.0.1']) {
    const other = await freePort()
    await listen(t, { host, port: other })
    t.equal((await listenerIdsOf(`http://127.0.0.1:${other}`)).length, 1, host)
  }
})

t.test('a table that cannot be opened leaves the sockets unknown', linux, async (t) => {
  const port = await freePort()
  for (const host of ['127.0.0.1', '::1']) await listen(t, { host, port })
  const { open } = fs
  let code
  t.capture(fs, 'open', (path, ...rest) =>
    path === '/proc/net/tcp6'
      ? process.nextTick(rest.at(-1), Object.assign(new Error(code), { code }))
      : open(path, ...rest),
  )
  code = 'EMFILE'
  t.same(await listenerIdsOf(`http://localhost:${port}`), [])
  code = 'ENOENT'
  t.equal((await listenerIdsOf(`http://localhost:${port}`)).length, 1, 'a kernel may lack IPv6')
})
