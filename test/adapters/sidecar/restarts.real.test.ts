import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { freePort } from '../../support/free-port.js'
import { startSidecar } from '../../support/sidecar.js'
import { posix } from '../../support/systems.js'
import { until } from '../../support/until.js'

// Restarts a service so quickly that it stays healthy.

const linux = { skip: process.platform !== 'linux' && 'only Linux reveals the listening socket' }
/** A busy machine can stretch a restart over several health checks, which must not move the slots. */
const SETTINGS = { acquire: '/acquire', release: '/release', failures: 1_000 }
const ALL_ACQUIRED = [0, 1, 2, 3].map((slot) => `/acquire ${slot} 0`)

/** Stands for one process of the service. A request returns whether its slot has been acquired. */
function createProcess(t, headers = {}) {
  const service = { calls: [], checks: 0 }
  service.server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'http://a')
    const { length } = await text(request)
    if (pathname === '/drop') return void request.socket.destroy()
    if (pathname === '/health') service.checks++
    if (request.method === 'POST')
      service.calls.push(`${pathname} ${searchParams.get('slot')} ${length}`)
    const isAcquired = service.calls.includes(`/acquire ${request.headers['gyre-slot']} 0`)
    response.writeHead(200, headers).end(String(isAcquired))
  })
  t.teardown(() => service.server.close().closeAllConnections())
  return service
}

async function startAgent(t, first, settings) {
  const { cluster, port } = await startSidecar(t, 0, { ...SETTINGS, ...settings })
  const faults = []
  cluster.on('fault', (error) => faults.push(error))
  const get = async (path) => (await fetch(`http://127.0.0.1:${port}${path}`)).text()
  await until(() => first.calls.length === ALL_ACQUIRED.length)
  return { faults, get }
}

async function twoMoreChecks(service) {
  const { checks } = service
  await until(() => service.checks >= checks + 2)
}

const tcp = (host) => async () => {
  const port = await freePort()
  return [`http://127.0.0.1:${port}`, { host, port }]
}
function unix(t) {
  const folder = mkdtempSync(join(tmpdir(), 'gyre-service-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  return [`unix:${folder}/socket`, { path: `${folder}/socket` }]
}

t.jobs = 6

for (const [name, options, addressOf, { health, headers, isIdle }] of [
  ['on TCP', linux, tcp('127.0.0.1'), { health: '/health' }],
  ['on a Unix socket', posix, unix, { health: '/health' }],
  ['with a start id', linux, tcp('127.0.0.1'), { health: '/health', headers: 'gyre-start-id' }],
  ['without a health check or requests', linux, tcp('127.0.0.1'), { isIdle: true }],
]) {
  t.test(`a restarted service ${name} acquires each slot once`, options, async (t) => {
    const [url, address] = await addressOf(t)
    const [first, second] = ['a', 'b'].map((id) => createProcess(t, headers && { [headers]: id }))
    await once(first.server.listen(address), 'listening')
    const { faults, get } = await startAgent(t, first, { url, health })
    if (!isIdle) t.equal(await get('/ann'), 'true')

    first.server.close().closeAllConnections()
    if (!isIdle) t.match(await get('/ann'), /did not respond/)
    await once(second.server.listen(address), 'listening')
    if (!isIdle) t.equal(await get('/ann'), 'true', 'a request waits for the hook')
    await until(() => second.calls.length >= ALL_ACQUIRED.length)
    if (health) await twoMoreChecks(second)
    t.same(second.calls.toSorted(), ALL_ACQUIRED)
    t.match(faults, [{ code: 'STATE_LOST', slots: [0, 1, 2, 3], message: /service has restarted/ }])
    t.equal(faults.length, 1)
  })
}

t.test('a start id reveals a restart behind a socket that stays open', async (t) => {
  const [first, second] = ['a', 'b'].map((id) => createProcess(t, { 'gyre-start-id': id }))
  const sockets = []
  let current = first
  const supervisor = createTcpServer((socket) => {
    sockets.push(socket)
    current.server.emit('connection', socket)
  })
  await once(supervisor.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => supervisor.close())
  const url = `http://127.0.0.1:${supervisor.address().port}`
  await startAgent(t, first, { url, health: '/health' })
  current = second
  for (const socket of sockets) socket.destroy()
  await twoMoreChecks(second)
  await until(() => second.calls.length >= ALL_ACQUIRED.length)
  t.same(second.calls.toSorted(), ALL_ACQUIRED)
})

t.test('a service that only drops connections keeps its state', async (t) => {
  const service = createProcess(t)
  await once(service.server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${service.server.address().port}`
  const { faults, get } = await startAgent(t, service, { url, health: '/health' })
  t.match(await get('/drop'), /did not respond/)
  service.server.closeAllConnections()
  await twoMoreChecks(service)
  t.same([await get('/ann'), service.calls.toSorted(), faults], ['true', ALL_ACQUIRED, []])
})

t.test('a service with a start id keeps its state when its proxy restarts', linux, async (t) => {
  const service = createProcess(t, { 'gyre-start-id': 'a' })
  const [url, address] = await tcp('127.0.0.1')()
  await once(service.server.listen(address), 'listening')
  const { faults, get } = await startAgent(t, service, { url, health: '/health' })
  service.server.close().closeAllConnections()
  await once(service.server.listen(address), 'listening')
  await twoMoreChecks(service)
  t.same([await get('/ann'), service.calls.toSorted(), faults], ['true', ALL_ACQUIRED, []])
})
