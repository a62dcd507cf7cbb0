import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { Sidecar } from '../../../lib/adapters/sidecar/index.js'
import type { Cluster } from '../../../lib/index.js'
import '../../support/children.js'
import { join } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { pathOf } from '../../support/web-nodes.js'

// Tests an agent that must keep working while its service fails or its process runs out of
// resources.

t.test(
  'a service that becomes unhealthy while its member leaves can finish its responses',
  async (t) => {
    const state = { isWell: true, checks: 0, requests: 0 }
    const behind = createServer(async ({ url }, response) => {
      if (url === '/healthz') {
        state.checks++
        return void response.writeHead(state.isWell ? 200 : 503).end()
      }
      if (url === '/other' || (url?.startsWith('/release') && state.isWell))
        return void response.end()
      if (++state.requests === 1) return void response.end()
      // Delay the response until three health checks have failed, so that the agent marks the service
      // unhealthy during the leave.
      await until(() => !state.isWell && state.checks > 2)
      await sleep(100)
      response.end('whole')
    }).listen(0, '127.0.0.1')
    await once(behind, 'listening')
    t.teardown(() => behind.close())
    const settings = {
      url: `http://127.0.0.1:${(behind.address() as AddressInfo).port}`,
      listen: '127.0.0.1:0',
      address: undefined,
      keyOf: ({ url }: { readonly url?: string }) => url,
      ring: 'web',
      slots: 16,
      weight: 1,
      health: '/healthz',
      acquire: undefined,
      release: '/release',
    }
    const one = await join(t, { id: 'one', weight: 0 })
    const two = await join(t, { id: 'two', weight: 0, seeds: [one.self.endpoint] })
    const stopping = new AbortController()
    const [sidecar, other] = [
      await Sidecar.start({ cluster: one, stopping: stopping.signal }, settings),
      await Sidecar.start({ cluster: two }, { ...settings, health: '/other' }),
    ]
    t.equal(sidecar['server'].requestTimeout, 0, 'uploads have no time limit')
    t.equal(sidecar['server'].headersTimeout, 60_000)
    const ring = one.ring('web')
    await until(() => ring.owned.length > 0 && two.ring('web').owned.length > 0)
    await ring.settled()
    const address = `http://${sidecar.endpoint}${pathOf(ring, 'one')}`
    t.equal((await fetch(address)).headers.get('connection'), 'keep-alive')
    stopping.abort()
    const headers = { 'gyre-peer': await two.ring('web').peers.tokens.of('one') }
    const forwarded = await fetch(`http://${sidecar.endpoint}/other`, { headers })
    t.equal(forwarded.headers.get('connection'), 'keep-alive', 'a peer needs no new handshake')
    const asked = fetch(address)
    await until(() => state.requests > 1)
    const left = one.leave()
    Object.assign(state, { isWell: false, checks: 0 })
    const answer = await asked
    t.same([answer.status, await answer.text()], [200, 'whole'])
    t.equal(
      answer.headers.get('connection'),
      'close',
      'the response closes the connection, so that the client does not reuse it',
    )
    await left
    await Promise.all([sidecar.close(), other.close()])
  },
)

t.test(
  'the agent survives when the event script cannot start for lack of file descriptors',
  async (t) => {
    // The file descriptor limit applies to a whole process, so the test runs in a child process.
    const program = `
    import { closeSync, openSync } from 'node:fs'
    import { EventScriptRunner } from './lib/cli/event-script-runner.ts'
    const script = new EventScriptRunner('/bin/true', (why) => void failures.push(why), 1_000)
    const [failures, files] = [[], []]
    try {
      for (;;) files.push(openSync('/dev/null'))
    } catch {}
    script.enqueue({ event: 'full' })
    await script.end()
    files.forEach((file) => closeSync(file))
    script.enqueue({ event: 'well' })
    await script.end()
    console.log(failures.join())`
    const node = [process.execPath, '--import=./test/typescript.mjs', '--input-type=module', '-e']
    const child = spawn('sh', ['-c', 'ulimit -n 100 && exec "$@"', 'sh', ...node, program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    t.match(
      await text(child.stdout),
      /^event script \/bin\/true failed on event "full": spawn \/bin\/true EMFILE\n$/,
    )
  },
)

t.test('a handshake that the service has not answered follows its slot', async (t) => {
  const held: Duplex[] = []
  const start = async (cluster: Cluster, onUpgrade: (socket: Duplex) => void): Promise<Sidecar> => {
    const service = createServer().on('upgrade', (_request, socket) => onUpgrade(socket))
    await once(service.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`
    const settings = { url, listen: '127.0.0.1:0', ring: 'web', slots: 16, weight: 1 }
    const sidecar = await Sidecar.start({ cluster }, {
      ...settings,
      keyOf: (one) => one.url,
    } as never)
    t.teardown(() => sidecar.close().then(() => void service.close()))
    return sidecar
  }
  const one = await join(t, { id: 'one' })
  const two = await join(t, { id: 'two', seeds: [one.self.endpoint] })
  await start(one, (socket) => held.push(socket.on('end', () => socket.destroy()).resume()))
  const { endpoint } = await start(two, (socket) => socket.end('HTTP/1.1 403 two\r\n\r\n'))
  const ring = two.ring('web')
  await until(() => ring.owned.length > 0 && one.ring('web').owned.length > 0)
  await ring.settled()
  const headers = { connection: 'upgrade', upgrade: 'websocket' }
  const sent = request(`http://${endpoint}${pathOf(ring, 'one')}`, { headers }).end()
  const responded = once(sent, 'response')
  await until(() => held.length > 0)
  await one.leave()
  const [response] = await responded
  t.equal(response.resume().statusCode, 403, 'the next owner responds')
  await t.resolves(
    until(() => held[0].destroyed),
    'the first handshake is aborted',
  )
})
