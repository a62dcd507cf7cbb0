import { once } from 'node:events'
import { request, type IncomingMessage, type ServerResponse } from 'node:http'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { SERVICE_RESTART } from '../../../lib/adapters/http/upgraded-connection.js'
import type { SlotContext } from '../../../lib/index.js'
import { agent, ask } from '../../support/ask.js'
import { until } from '../../support/until.js'
import { ifDirect, pathOf, webNodes } from '../../support/web-nodes.js'

// Tests long-running requests during a planned handoff.

t.teardown(() => agent.destroy())

t.test(
  'during a handoff, a new event stream is closed and a new WebSocket waits for the next owner',
  async (t) => {
    const opened: Duplex[] = []
    const held: { response: ServerResponse; own: SlotContext }[] = []
    const all = await webNodes(
      t,
      2,
      () => (incoming, response, own) => {
        if (incoming.headers.accept === undefined) return void held.push({ response, own })
        // Send the headers after a delay, as some frameworks do.
        setTimeout(() => {
          response.setHeader('content-type', 'text/event-stream')
          response.write('data: 1\n\n')
        }, 50)
      },
      {
        drainMs: 5_000,
        upgrade: (_incoming, socket) => {
          opened.push(socket)
          socket.write('HTTP/1.1 101 x\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n')
        },
      },
    )
    const [{ cluster, port, ring, server }, other] = all
    const path = pathOf(ring, 'm0')
    const long = ask(port, 'GET', path)
    await until(() => held.length > 0)
    cluster.setTraits({ weight: 0 })
    await until(() => held[0].own.moving.aborted)
    await sleep(400)
    t.ok(ring.owns(path), 'the long request delays the handoff')
    const events = ask(port, 'GET', path, undefined, { accept: 'text/event-stream' })
    const headers = { connection: 'upgrade', upgrade: 'websocket' }
    const upgradeArrived = once(server, 'upgrade')
    request({ port, path, headers })
      .on('upgrade', (_answer, socket) => void socket.on('error', () => {}).resume())
      .end()
    t.match(await events, { status: 200, body: 'data: 1\n\n' })
    await upgradeArrived
    held[0].response.end('x')
    t.match(await long, { status: 200 })
    await until(() => opened.length > 0)
    t.ok(other.ring.owns(path), 'the WebSocket is accepted only after the slot has moved')
    t.same(
      opened.map(({ destroyed }) => destroyed),
      [false],
    )
    opened[0].destroy()
  },
)

t.test('a client that does not read its event stream does not block a handoff', async (t) => {
  const events = Buffer.alloc(100_000, 'data: 1\n\n')
  const seen = { written: 0, late: 0 }
  const all = await webNodes(
    t,
    2,
    () => (_incoming, response) => {
      response.setHeader('content-type', 'text/event-stream')
      // Like many services, this handler keeps writing until the client disconnects.
      const timer = setInterval(() => {
        if (response.writableNeedDrain) return
        if (response.writableEnded) seen.late++
        seen.written++
        response.write(events)
      }, 1)
      response.on('close', () => clearInterval(timer))
    },
    { drainMs: 20_000 },
  )
  const [{ cluster, port, ring }] = all
  const client = connect(port, '127.0.0.1').on('error', () => {})
  t.teardown(() => client.destroy())
  client.write(`GET ${pathOf(ring, 'm0')} HTTP/1.1\r\nhost: x\r\n\r\n`)
  await until(async () => {
    const { written } = seen
    await sleep(200)
    return written > 0 && written === seen.written
  })
  cluster.setTraits({ weight: 0 })
  await until(() => ring.owned.length === 0, 10_000)
  t.ok(seen.late > 0, 'writes after the end of the stream are harmless')
})

t.test('a slow upload survives a handoff', async (t) => {
  const timeoutMs = 2_000
  const all = await webNodes(
    t,
    3,
    (id) => async (incoming, response) => {
      let length = 0
      for await (const part of incoming) length += (part as Buffer).length
      response.end(`${id} ${length}`)
    },
    { timeoutMs },
  )
  const [{ port, ring, server }, first] = all
  const path = pathOf(ring, 'm1')
  const sending = request({ port, path, method: 'PUT', headers: { 'content-length': 20 } })
  const responded = once(sending, 'response') as Promise<[IncomingMessage]>
  sending.write('0123456789')
  await once(server, 'request')
  first.cluster.setTraits({ weight: 0 })
  // The upload outlasts both the handoff and the timeout.
  await Promise.all([until(() => first.ring.owned.length === 0), sleep(timeoutMs + 100)])
  sending.end('0123456789')
  const [response] = await responded
  const text = (await response.toArray()).join('')
  t.match(text, /^m[02] 20$/)
})

t.test('a request body is streamed to the owner as it arrives', async (t) => {
  const all = await webNodes(
    t,
    2,
    () => (incoming, response) => {
      response.flushHeaders()
      incoming.pipe(response)
    },
    { keptBytes: 0 },
  )
  const sending = request({
    port: all[0].port,
    path: pathOf(all[0].ring, 'm1'),
    method: 'POST',
  })
  let text = ''
  let isOver = false
  sending.on('response', (answer) => {
    answer.on('data', (part) => void (text += String(part)))
    answer.on('end', () => void (isOver = true))
  })
  for (const line of ['one\n', 'two\n']) {
    sending.write(line)
    await until(() => text.endsWith(line))
  }
  sending.end()
  await until(() => isOver)
  t.equal(text, 'one\ntwo\n')
})

t.test(
  'a member that leaves closes the event streams and WebSockets that it forwards',
  async (t) => {
    const listener = (_incoming: unknown, response: ServerResponse): void => {
      response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: 1\n\n')
    }
    const upgrade = (_incoming: unknown, socket: Duplex): void => {
      const lines = [
        'HTTP/1.1 101 Switching Protocols',
        'connection: upgrade',
        'upgrade: websocket',
      ]
      socket.write(`${lines.join('\r\n')}\r\n\r\n`)
      // A leave waits until the owner has closed its side too, as every WebSocket server does.
      socket.resume().once('end', () => socket.end())
    }
    const all = await webNodes(t, 2, () => listener, { upgrade })
    const [{ cluster, ring, port, server }] = all
    const path = pathOf(ring, 'm1')
    const events = await fetch(`http://127.0.0.1:${port}${path}`)
    const socket = connect(port, '127.0.0.1')
    const head = ['host: x', 'connection: upgrade', 'upgrade: websocket'].join('\r\n')
    socket.write(`GET ${path} HTTP/1.1\r\n${head}\r\n\r\n`)
    await once(socket, 'data')
    const last = once(socket, 'data') as Promise<[Buffer]>
    await cluster.leave()
    t.same([...(await last)[0]], [...SERVICE_RESTART])
    socket.end()
    await t.rejects(events.text())
    await new Promise((resolve) => server.close(resolve))
    t.pass('the server of the leaving member closes')
  },
)

const FIRST = 'data: first\n\n'
const LAST = 'data: last\n\n'
/** A subscription would have been closed within this time. */
const SEVERAL_CHECKS_MS = 400

/** Starts a proxying member and an owner, whose responses to POST stay open until the test ends them. */
async function startStreams(t: Test, drainMs: number) {
  const streams: { response: ServerResponse; own: SlotContext }[] = []
  const [proxy, owner] = await webNodes(
    t,
    2,
    () => (_request, response, own) => {
      response.writeHead(200, { 'content-type': 'text/event-stream' }).write(FIRST)
      streams.push({ response, own })
    },
    { drainMs },
  )
  owner.cluster.on('fault', () => {})
  const path = pathOf(proxy.ring, 'm1')
  /** Resolves once the streams are open. `results` resolves with each body or error code. */
  const open = async (...ports: number[]) => {
    const replies = ports.map((port) => {
      return ask(port, 'POST', path, '{}').then(
        ({ body }) => body,
        ({ code }) => code,
      )
    })
    await until(() => streams.length === ports.length)
    return { results: Promise.all(replies) }
  }
  return { proxy, owner, path, streams, open }
}

for (const hasWorkers of [false, true]) {
  t.test(`a handoff waits for a POST stream (workers: ${hasWorkers})`, async (t) => {
    const { proxy, owner, streams, open } = await startStreams(t, 60_000)
    if (hasWorkers) owner.ring.each(({ signal }) => once(signal, 'abort'))
    const { results } = await open(proxy.port, owner.port)
    const left = owner.cluster.leave()
    await until(() => streams[0].own.moving.aborted)
    await sleep(SEVERAL_CHECKS_MS)
    for (const { response } of streams) if (!response.writableEnded) response.end(LAST)
    t.same(await results, [FIRST + LAST, FIRST + LAST])
    await left
  })
}

t.test(
  'a POST stream that outlasts drainMs is aborted, even if its handler then ends it',
  async (t) => {
    const { proxy, owner, streams, open } = await startStreams(t, 300)
    const { results } = await open(proxy.port, owner.port)
    for (const { response, own } of streams)
      void once(own.signal, 'abort').then(() => response.end())
    await owner.cluster.leave()
    t.same(await results, ['ECONNRESET', 'ECONNRESET'])
  },
)

t.test('an HTTP/1.0 client can tell that its stream was aborted', async (t) => {
  const { proxy, owner, path, streams } = await startStreams(t, 300)
  const endings = [proxy, owner].map(({ port }) => {
    const socket = connect(port, '127.0.0.1').resume()
    socket.write(`POST ${path} HTTP/1.0\r\nhost: x\r\ncontent-length: 0\r\n\r\n`)
    return once(socket, 'end').catch(({ code }) => code)
  })
  await until(() => streams.length === 2)
  await owner.cluster.leave()
  t.same(await Promise.all(endings), ['ECONNRESET', 'ECONNRESET'])
})

ifDirect(t)?.test('a proxying member that has left lets a POST stream finish', async (t) => {
  const { proxy, streams, open } = await startStreams(t, 60_000)
  const { results } = await open(proxy.port)
  await proxy.cluster.leave()
  await sleep(SEVERAL_CHECKS_MS)
  streams[0].response.end(LAST)
  t.same(await results, [FIRST + LAST])
})

t.test('a proxying member that has left aborts a POST stream after drainMs', async (t) => {
  const { proxy, open } = await startStreams(t, 300)
  const { results } = await open(proxy.port)
  await proxy.cluster.leave()
  t.same(await results, ['ECONNRESET'])
})
