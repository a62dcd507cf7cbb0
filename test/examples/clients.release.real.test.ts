import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { type Socket, connect } from 'node:net'
import t, { type Test } from 'tap'
import pg from 'pg'
import { WebSocket } from 'ws'
import { type ExampleProcess, startExample } from '../support/example-process.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { startReceiver } from '../support/receiver.js'
import { until } from '../support/until.js'

// Checks that each example that serves clients survives malformed requests, clients that do not
// read, and SIGTERM while clients are connected. To add an example, add a row to SERVERS.

interface ServerExample {
  /** A path that responds to GET with status 200, and makes the example do its usual work. */
  readonly path: string
  /** The path of the example's WebSocket, if it has one. */
  readonly socketPath?: string
  /** Returns the example's additional arguments. */
  readonly args?: (t: Test) => Promise<string[]> | string[]
  readonly skip?: string | undefined
}

const SERVERS: Readonly<Record<string, ServerExample>> = {
  'ai-chat/server.js': { path: '/chat/tea', args: workerArguments },
  'carts/server.js': { path: '/ann' },
  'editor/server.js': {
    path: '/',
    socketPath: '/documents/notes',
    args: (t) => ['--store', `${t.testdir()}/editor.db`],
  },
  'chat/server.js': { path: '/', socketPath: '/rooms/tea' },
  'compute/server.js': { path: '/100' },
  'files/server.js': { path: '/' },
  'jobs-postgres/worker.js': { path: '/jobs', args: databaseArguments, skip: noPostgres },
  'presence/server.js': { path: '/', socketPath: '/?name=ann' },
  'prices/server.js': { path: '/price?thing=tea' },
  'webhooks/server.js': { path: '/acme/endpoints/shop', args: webhookArguments },
}

const MALFORMED_TARGETS = ['/%', '/a/%ff/%00?%=%', '//[', 'http://[', '*', `/${'a'.repeat(9_000)}`]
const HOST = 'HTTP/1.1\r\nhost: x\r\n'
const UPGRADE = `${HOST}connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n`
const HANDSHAKE = `${UPGRADE}sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n`
/** WebSocket frames with reserved bits, an enormous length, invalid UTF-8 and arbitrary content. */
const MALFORMED_FRAMES = [
  '\xf1\x80\0\0\0\0',
  '\x82\xff\0\0\0\x10\0\0\0\0\0\0\0\0',
  '\x81\x81\0\0\0\0\xff',
  '\x81\x81\0\0\0\0{',
  '\x81\x84\0\0\0\0null',
  '\x82\x83\0\0\0\0\xff\xff\xff',
]

async function databaseArguments(t: Test): Promise<string[]> {
  const server = await startPostgres()
  t.teardown(() => server.stop())
  return ['--database', server.url]
}

async function workerArguments(t: Test): Promise<string[]> {
  return ['--seed', (await start(t, 'ai-chat/worker.js')).ready.endpoint]
}

async function webhookArguments(t: Test): Promise<string[]> {
  const { url } = await startReceiver(t)
  const { ready } = await start(t, 'webhooks/server.js', ['--receiver', url])
  return ['--receiver', url, '--seed', ready.endpoint]
}

async function start(t: Test, file: string, args: readonly string[] = []): Promise<ExampleProcess> {
  const example = await startExample(file, args)
  t.teardown(() => void example.child.kill('SIGKILL'))
  return example
}

/** Connects and sends bytes. The socket reads nothing until the caller makes it read. */
async function send(t: Test, port: number, bytes: string): Promise<Socket> {
  const socket = connect(port, '127.0.0.1').on('error', () => {})
  t.teardown(() => void socket.destroy())
  await new Promise((resolve) => socket.write(bytes, 'latin1', resolve))
  return socket
}

/** Resolves when the server has responded or has closed the connection. */
function reacted(socket: Socket): Promise<unknown> {
  return new Promise((resolve) => socket.once('data', resolve).once('close', resolve))
}

async function sendMalformedRequests(t: Test, port: number, example: ServerExample): Promise<void> {
  const requests = MALFORMED_TARGETS.flatMap((target) => [
    `GET ${target} ${HOST}\r\n`,
    `POST ${target} ${HOST}content-length: 1\r\n\r\n{`,
    `GET ${target} ${HANDSHAKE}`,
  ])
  requests.push('\0\xff not HTTP\r\n\r\n', `GET ${example.socketPath} ${UPGRADE}\r\n`)
  for (const request of requests) {
    const socket = await send(t, port, request)
    await reacted(socket)
    socket.resetAndDestroy()
  }
  const unfinished = await send(t, port, `POST ${example.path} ${HOST}content-length: 9\r\n\r\n{`)
  unfinished.resetAndDestroy()
  if (example.socketPath === undefined) return
  for (const frame of MALFORMED_FRAMES) {
    const socket = await send(t, port, `GET ${example.socketPath} ${HANDSHAKE}`)
    t.match(String(await reacted(socket)), /^HTTP\/1.1 101 /)
    socket.end(frame, 'latin1')
    await once(socket, 'close')
  }
}

function createSocket(t: Test, port: number, path: string): WebSocket {
  const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`)
  t.teardown(() => socket.terminate())
  return socket
}

/** A message that arrives with the handshake is emitted before the returned promise resolves. */
async function openSocket(t: Test, port: number, path: string): Promise<WebSocket> {
  const socket = createSocket(t, port, path)
  await once(socket, 'open')
  return socket
}

t.test('every example with a server is listed', async (t) => {
  const files = readdirSync('examples', { recursive: true }) as string[]
  const servers = files.filter((file) => file.endsWith('/server.js'))
  t.same(
    servers.filter((file) => !(file in SERVERS)),
    [],
  )
})

// The servers mostly wait for clients that do not read, so several run at the same time.
t.jobs = 3

for (const [file, example] of Object.entries(SERVERS)) {
  const { path, socketPath, args, skip = false } = example
  t.test(`${file} survives bad clients, and exits cleanly on SIGTERM`, { skip }, async (t) => {
    const { child, ready } = await start(t, file, await args?.(t))
    const status = async (): Promise<number> => {
      return (await fetch(`http://127.0.0.1:${ready.port}${path}`)).status
    }
    await sendMalformedRequests(t, ready.port, example)
    t.equal(await status(), 200, 'the server responds after malformed requests')

    await send(t, ready.port, `GET / ${HOST}\r\n`.repeat(2_000))
    await send(t, ready.port, `GET ${path} ${HOST}`)
    await send(t, ready.port, `POST ${path} ${HOST}content-length: 9\r\n\r\n{`)
    const closed: Promise<unknown[]>[] = []
    if (socketPath !== undefined) {
      const silent = await openSocket(t, ready.port, socketPath)
      silent.pause()
      closed.push(once(await openSocket(t, ready.port, socketPath), 'close'))
    }
    t.equal(await status(), 200, 'the server responds while clients do not read')

    child.kill('SIGTERM')
    await until(() => child.exitCode !== null || child.signalCode !== null, 20_000)
    t.equal(child.exitCode, 0)
    for (const [code] of await Promise.all(closed))
      t.equal(code, 1012, 'a client is told to reconnect')
  })
}

t.test('presence: a full process rejects users until there is room again', async (t) => {
  const { ready } = await start(t, 'presence/server.js')
  // JSON needs six bytes for each of these characters, so few users fill the shared state.
  const pathOf = (user: number) => `/?name=${user}${'%01'.repeat(40)}`
  const enter = (user: number) => openSocket(t, ready.port, pathOf(user))
  const users = await Promise.all(Array.from({ length: 250 }, (_, user) => enter(user)))
  const codes: number[] = []
  for (const user of users) user.pause()
  for (let user = 250; user < 300; user++)
    (await enter(user)).on('close', (code) => codes.push(code))
  await until(() => codes.length > 0)
  t.same(new Set(codes), new Set([1013]))
  for (const user of users) user.terminate()
  await until(async () => {
    const socket = createSocket(t, ready.port, pathOf(999))
    const [first] = await Promise.race([once(socket, 'message'), once(socket, 'close')])
    return String(first).includes('999')
  })
})

t.test('jobs: a job that always fails does not block its slot', { skip: noPostgres }, async (t) => {
  const args = await databaseArguments(t)
  const { ready } = await start(t, 'jobs-postgres/worker.js', args)
  const database = new pg.Client(args[1]).on('error', () => {})
  await database.connect()
  // The result of the first job does not fit into its column.
  await database.query('insert into jobs (slot, payload) values (1, 2000000000), (1, 7)')
  const jobs = async () => (await database.query('select * from jobs order by id')).rows
  await until(async () => (await jobs())[1].result === 14)
  t.match((await jobs())[0], { result: null, error: /out of range/ })
  await until(async () => {
    await database.query('update jobs set due_at = now()')
    return (await jobs())[0].attempts_left === 0
  })
  await database.query('update jobs set due_at = now()')
  const overview = await fetch(`http://127.0.0.1:${ready.port}/jobs`)
  t.match(await overview.json(), { waiting: 0, failed: 1 })
  await database.end()
})
