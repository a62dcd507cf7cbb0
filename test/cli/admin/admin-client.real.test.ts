import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer, setGlobalProxyFromEnv } from 'node:http'
import type { AddressInfo } from 'node:net'
import { promisify } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t, { type Test } from 'tap'
import { AdminClient } from '../../../lib/cli/admin/admin-client.js'

setFlagsFromString('--expose-gc')
const gc = runInNewContext('gc') as () => void

/** Starts a server whose response never ends, and collects garbage before each event. */
async function serveEndlessly(t: Test): Promise<string> {
  const server = createServer((request, response) => {
    response.statusCode = request.url === '/rejected' ? 500 : 200
    const timer = setInterval(() => {
      gc()
      response.write('event: tick\ndata: {}\n\n')
    }, 100)
    response.on('close', () => clearInterval(timer))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

t.test('an event stream can be interrupted after a garbage collection', async (t) => {
  const client = new AdminClient({ url: await serveEndlessly(t) })
  const interruption = new AbortController()
  let events = 0
  const reading = client.events('events', interruption.signal, () => {
    if (++events === 4) interruption.abort()
  })
  await t.resolves(reading)
})

t.test('a response that never ends times out after a garbage collection', async (t) => {
  const client = new AdminClient({ url: await serveEndlessly(t), timeoutMs: 800 })
  for (const path of ['status', 'rejected']) {
    await t.rejects(client.get(path), { code: 'UNREACHABLE', message: /abort/ }, path)
  }
})

t.test("a request for this machine bypasses the environment's proxy", async (t) => {
  const [server, proxy] = [createServer((_, response) => response.end('gyre_up 1')), createServer()]
  let captured = 0
  proxy.on('connection', () => captured++)
  proxy.on('connect', (_request, socket) => socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n'))
  proxy.on('request', (_request, response) => response.writeHead(302).end())
  for (const one of [server, proxy]) {
    await once(one.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => one.close().closeAllConnections())
  }
  t.teardown(setGlobalProxyFromEnv({ HTTP_PROXY: `http://127.0.0.1:${proxy.address().port}` }))
  const metricsOf = (host) => new AdminClient({ url: `${host}:${server.address().port}` }).metrics()
  for (const host of ['127.0.0.1', 'localhost', 'http://127.0.0.1'])
    t.equal(await metricsOf(host), 'gyre_up 1', host)
  t.equal(captured, 0)
  await t.rejects(metricsOf('member.invalid'), { code: 'UNREACHABLE' })
  t.equal(captured, 1, 'a request for another host uses the proxy')
})

t.test('a server that closes every connection immediately causes an error', async (t) => {
  const server = createServer().on('connection', (socket) => socket.destroy())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  // The request needs a process of its own, which nothing else keeps alive.
  const program = `import { AdminClient } from './lib/cli/admin/admin-client.ts'
    const url = '127.0.0.1:${(server.address() as AddressInfo).port}'
    new AdminClient({ url, timeoutMs: 800 }).get('status').catch(({ code }) => console.log(code))`
  const args = ['--import=./test/typescript.mjs', '--input-type=module', '--eval', program]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  t.equal(stdout.trim(), 'UNREACHABLE')
})
