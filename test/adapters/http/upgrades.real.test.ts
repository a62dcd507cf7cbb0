import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, type AddressInfo, type Socket } from 'node:net'
import { Duplex, Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { GyreError } from '../../../lib/base/error.js'
import { endUnread } from '../../../lib/adapters/http/upgrade-router.js'
import { endUpgraded, SERVICE_RESTART } from '../../../lib/adapters/http/upgraded-connection.js'
import { LocalServiceHttpClient } from '../../../lib/adapters/sidecar/local-service-http-client.js'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import { ifAddressOf, pathOf, webNode, type WebNode } from '../../support/web-nodes.js'

// Tests how HTTP upgrade requests, such as WebSockets, are forwarded to the owner.

t.test('An upgrade request', async (t) => {
  const upgrade = `connection: upgrade\r\nupgrade: other\r\nhost: x\r\n\r\n`
  const pair = async (options: Parameters<typeof webNode>[4]): Promise<WebNode[]> => {
    const all: WebNode[] = []
    for (const id of ['m0', 'm1']) all.push(await webNode(t, id, all, () => {}, options))
    await Promise.all(all.map(({ ring }) => ring.settled()))
    return all
  }

  t.test('is rejected if there is no upgrade handler or the key is invalid', async (t) => {
    const all = await pair({ keyOf: ({ url }) => decodeURIComponent(String(url)) })
    for (const path of ['/%', pathOf(all[0].ring, 'm0'), pathOf(all[0].ring, 'm1')]) {
      t.match(await raw(all[0].port, `GET ${path} HTTP/1.1\r\n${upgrade}`), /^HTTP\/1.1 400 /)
    }
  })

  t.test('is handled by the receiving member if it has no key', async (t) => {
    const seen: unknown[] = []
    const [{ port }] = await pair({
      keyOf: () => undefined,
      upgrade: (_incoming, socket, _head, own) => {
        seen.push(own)
        socket.end('HTTP/1.1 101 Switching Protocols\r\n\r\nhello')
      },
    })
    t.match(await raw(port, `GET /x HTTP/1.1\r\n${upgrade}`), /hello$/)
    t.same(seen, [undefined])
  })

  t.test("receives the owner's rejection, including its body", async (t) => {
    let status = ''
    const all = await pair({
      upgrade: (_incoming, socket) => {
        socket.end(`HTTP/1.1 ${status}\r\ncontent-length: 4\r\n\r\nno!\n`)
      },
    })
    const path = pathOf(all[0].ring, 'm1')
    for (status of ['403 Forbidden', '499 ']) {
      const text = await raw(all[0].port, `GET ${path} HTTP/1.1\r\n${upgrade}`)
      t.ok(text.startsWith(`HTTP/1.1 ${status}\r\n`))
      t.ok(text.endsWith('\r\n\r\nno!\n'))
    }
  })

  t.test('is redirected by a member that knows the actual owner', async (t) => {
    const all = await pair({
      upgrade: (_incoming, socket) => void socket.end('HTTP/1.1 403 Forbidden\r\n\r\nfound'),
    })
    const third = await webNode(t, 'm2', all, () => {}, {
      upgrade: (_incoming, socket) => void socket.end('HTTP/1.1 403 Forbidden\r\n\r\nfound m2'),
    })
    await Promise.all([...all, third].map(({ ring }) => ring.settled()))
    const path = pathOf(all[0].ring, 'm2')
    const { owner } = all[0].ring
    const wrong = { ...owner.call(all[0].ring, path), member: all[0].cluster.member('m1') }
    all[0].ring.owner = () => wrong as never
    t.match(await raw(all[0].port, `GET ${path} HTTP/1.1\r\n${upgrade}`), /found m2$/)
  })

  ifAddressOf(t)?.test('fails in time if the owner disconnects or is unreachable', async (t) => {
    const all = await pair({
      timeoutMs: 3_000,
      upgrade: (_incoming, socket) => void socket.destroy(),
    })
    const path = pathOf(all[0].ring, 'm1')
    t.match(await raw(all[0].port, `GET ${path} HTTP/1.1\r\n${upgrade}`), /^HTTP\/1.1 50[23] /)
    const nowhere = await pair({ timeoutMs: 200, addressOf: () => 'nowhere' })
    for (const { cluster } of nowhere) cluster.on('fault', () => {})
    const lost = pathOf(nowhere[0].ring, 'm1')
    t.match(await raw(nowhere[0].port, `GET ${lost} HTTP/1.1\r\n${upgrade}`), /^HTTP\/1.1 503 /)
    const faults: string[] = []
    const gone = await pair({ timeoutMs: 200 })
    gone[0].cluster.on('fault', ({ message }) => void faults.push(message))
    gone[1].server.close()
    await raw(gone[0].port, `GET ${pathOf(gone[0].ring, 'm1')} HTTP/1.1\r\n${upgrade}`)
    t.match(faults, [/"m1" could not be reached/])
  })

  t.test('is retried if its slot moves just before the handler starts', async (t) => {
    const [{ ring, port }] = await pair({
      upgrade: (_incoming, socket) => void socket.end('HTTP/1.1 101 Switching Protocols\r\n\r\nus'),
    })
    const path = pathOf(ring, 'm0')
    const { run } = ring
    ring.run = () => {
      ring.run = run
      return Promise.reject(new GyreError('NOT_OWNER', 'it has just gone'))
    }
    ring.owner = () => undefined
    t.match(await raw(port, `GET ${path} HTTP/1.1\r\n${upgrade}`), /us$/)
  })

  t.test('is closed on both sides when either side closes or resets the connection', async (t) => {
    let gone = 0
    // A busy machine needs this long to forward a request. After 2 s, a lost request is retried.
    const timeoutMs = 1_500
    const all = await pair({
      timeoutMs,
      upgrade: (incoming, socket) => {
        socket.on('close', () => void gone++)
        socket.resume().on('end', () => socket.end())
        if (incoming.headers.mode === 'silent') return
        socket.write('HTTP/1.1 103 Early Hints\r\n\r\n')
        socket.write(
          'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: other\r\n\r\n',
        )
        if (incoming.headers.mode === 'reset') {
          setTimeout(() => (socket as Socket).resetAndDestroy(), 50)
        }
      },
    })
    const path = pathOf(all[0].ring, 'm1')
    const get = `GET ${path} HTTP/1.1\r\n`
    t.match(await raw(all[0].port, `${get}mode: reset\r\n${upgrade}`), /^HTTP\/1.1 101 /)
    t.match(await raw(all[0].port, `${get}mode: silent\r\n${upgrade}`), /^HTTP\/1.1 50[23] /)
    const socket = connect(all[0].port, '127.0.0.1')
    socket.write(`${get}${upgrade}`)
    await once(socket, 'data')
    socket.destroy()
    await until(() => gone === 3)
    all[0].ring.owner = () => undefined
    const early = connect(all[0].port, '127.0.0.1')
    early.write(`${get}${upgrade}`)
    await once(all[0].server, 'upgrade')
    early.destroy()
    await sleep(timeoutMs + 100)
    t.equal(gone, 3, 'the upgrade of a disconnected client reaches no handler')
  })

  t.test('is closed even if the client keeps sending or never closes its side', async (t) => {
    const all = await pair({
      keyOf: ({ url }) => decodeURIComponent(String(url)),
      upgrade: (_incoming, socket) => {
        socket.resume().write('HTTP/1.1 101 x\r\nconnection: upgrade\r\nupgrade: other\r\n\r\n')
      },
    })
    const sockets: Socket[] = []
    all[0].server.on('connection', (socket) => void sockets.push(socket))
    const open = async (path: string, atEnd: (client: Socket) => void): Promise<void> => {
      const client = connect({ port: all[0].port, host: '127.0.0.1', allowHalfOpen: true })
      t.teardown(() => client.destroy())
      client.on('error', () => {}).on('end', () => atEnd(client))
      client.write(`GET ${path} HTTP/1.1\r\n${upgrade}`)
      await once(client, 'data')
    }
    const path = pathOf(all[0].ring, 'm1')
    const sendMore = (client: Socket): void => void client.end('more')
    await open('/%', sendMore)
    await open(path, sendMore)
    await open(path, () => {})
    const slow = new Duplex({ read() {}, write: (_part, _, sent) => void setTimeout(sent, 5_500) })
    slow.write('the last words')
    endUnread(slow)
    all[1].cluster.setTraits({ weight: 0 })
    await until(() => sockets[0].destroyed && sockets[1].destroyed)
    t.notOk(sockets[2].destroyed, 'the remaining connection gets a grace period')
    await until(() => sockets[2].destroyed)
    t.notOk(slow.destroyed, 'a slow reader may read the remaining data')
  })

  t.test(
    'streams a large response with backpressure if the service ignores the upgrade',
    async (t) => {
      const [part, parts] = [Buffer.alloc(65_536), 2_000]
      const seen = { asked: 0, made: 0, closed: 0 }
      const behind = createServer((_asked, response) => {
        seen.asked++
        response.on('close', () => void seen.closed++)
        const all = (function* () {
          for (; seen.made < parts; seen.made++) yield part
        })()
        Readable.from(all).pipe(response)
      }).listen(0, '127.0.0.1')
      await once(behind, 'listening')
      const service = new LocalServiceHttpClient(
        `http://127.0.0.1:${(behind.address() as AddressInfo).port}`,
      )
      t.teardown(() => void [service.close(), behind.close()])
      const all = await pair({
        upgrade: (incoming, socket, ...more) => {
          const pass = (): void => service.upgrade(incoming, socket, ...more)
          if (incoming.headers.mode === 'gone') socket.destroy().once('close', pass)
          else pass()
        },
      })
      const get = `GET ${pathOf(all[0].ring, 'm1')} HTTP/1.1\r\n`
      t.equal(await raw(all[1].port, `${get}mode: gone\r\n${upgrade}`), '')
      const stalled = async (): Promise<Socket> => {
        // The previous response's count would look like a response that has stalled.
        seen.made = 0
        const client = connect(all[0].port, '127.0.0.1')
        client.write(`${get}${upgrade}`)
        await until(async () => {
          const { made } = seen
          await sleep(300)
          return made > 0 && made === seen.made
        })
        t.ok(seen.made < parts, `only ${seen.made} parts are in flight`)
        return client
      }
      const slow = await stalled()
      let length = 0
      for await (const chunk of slow) length += (chunk as Buffer).length
      t.ok(length > parts * part.length, 'the whole response arrives')
      const leaving = await stalled()
      leaving.destroy()
      await until(() => seen.closed === 2)
      t.ok(seen.made < parts, 'the rest is not read after the client has disconnected')
      t.equal(seen.asked, 2, 'the service is not called for the client that disconnected early')
    },
  )

  t.test(
    'gets a close frame on handoff as soon as the connection is between two frames',
    async (t) => {
      const head =
        'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n'
      const frame = (start: number[], length: number): string => {
        return Buffer.from([0x82, ...start]).toString('latin1') + 'x'.repeat(length)
      }
      const frames = [
        frame([3], 3),
        frame([126, 1, 4], 260),
        frame([127, 0, 0, 0, 0, 0, 1, 0, 2], 65_538),
      ]
      const last = SERVICE_RESTART.toString('latin1')
      // Each named case lists the chunks that the service sends, and what the client must receive
      // after them.
      const cases: Record<string, readonly [readonly string[], string | RegExp]> = {
        none: [[], /^HTTP\/1.1 503 [^]*retry-after: 1\r\n[^]*content-length: 0\r\n\r\n$/],
        upgraded: [[head], last],
        frames: [[head + frames.join(''), ...frames], last],
        bytes: [[head, ...frames[1]], last],
        payload: [[head, ...frames, frames[1].slice(0, -1)], `m${last}`],
        unfinished: [[head, frames[1].slice(0, 3)], 'moremore'],
        begin: [[head, frames[0], '\x82'], 'moremore'],
        closed: [[head, '\x88\x00'], ''],
        hints: [
          ['HTTP/1.1 103 Early Hints\r\nlink: </a>\r\n\r\n', head.slice(0, 10), head.slice(10)],
          last,
        ],
        over: [[head], ''],
        refused: [['HTTP/1.1 403 Forbidden\r\ncontent-length: 9\r\n\r\nno'], ''],
      }
      const dropped: unknown[] = []
      let arrived = 0
      const all = await pair({
        keyOf: ({ url }) => String(url).split('?')[0],
        upgrade: async ({ url }, socket, _head, own) => {
          arrived++
          for (const part of cases[String(url).split('?')[1]][0]) socket.write(part, 'latin1')
          socket.resume().on('end', () => socket.end())
          if (String(url).endsWith('?over')) {
            socket.end()
            return endUpgraded(socket)
          }
          own.moving.addEventListener('abort', () => {
            // Simulate an agent that shuts down at the same moment as the handoff.
            endUpgraded(socket)
            // Simulate a service that is still sending.
            socket.write('more', (error) => void dropped.push(error?.message))
            socket.write(Buffer.from('more'))
          })
        },
      })
      const path = pathOf(all[0].ring, 'm1')
      const asked = Object.keys(cases).map((name) => {
        const get = `GET ${path}?${name} HTTP/1.1\r\nhost: x\r\n`
        const text = `${get}connection: upgrade\r\nupgrade: websocket\r\n\r\n`
        return Promise.all(all.map(({ port }) => raw(port, text)))
      })
      // A request that arrived after the handoff would stay open on the next owner.
      await until(() => arrived >= asked.length * all.length)
      all[1].cluster.setTraits({ weight: 0 })
      for (const [i, [name, [parts, end]]] of Object.entries(cases).entries()) {
        const [other, owner] = await asked[i]
        const sent = parts.join('')
        t.ok(owner.startsWith(sent), name)
        if (typeof end === 'string') t.equal(owner.slice(sent.length), end, name)
        else t.match(owner, end, name)
        // Compare only the bodies, because a forwarding member rewrites the response headers.
        t.equal(other.split('\r\n\r\n').at(-1), owner.split('\r\n\r\n').at(-1), name)
      }
      t.same(new Set(dropped), new Set([undefined]), 'discarded writes do not fail')
    },
  )

  t.test('is not forwarded if the client disconnects just before it would be sent', async (t) => {
    const asked: unknown[] = []
    const last: { client?: Socket } = {}
    const all = await pair({
      addressOf: ({ meta }) => {
        last.client?.destroy()
        return Buffer.from(meta).toString()
      },
      upgrade: ({ headers }, socket) => {
        asked.push(headers.mode)
        socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
      },
    })
    const get = `GET ${pathOf(all[0].ring, 'm1')} HTTP/1.1\r\n`
    all[0].server.once('connection', (socket) => void (last.client = socket))
    t.equal(await raw(all[0].port, `${get}mode: gone\r\n${upgrade}`), '')
    await raw(all[0].port, `${get}mode: here\r\n${upgrade}`)
    t.same(asked, ['here'])
  })

  t.test(
    'is rejected immediately by a member that has left and knows no other member',
    async (t) => {
      const { cluster, port } = await webNode(t, 'm0', [], () => {}, { timeoutMs: 60_000 })
      await cluster.leave()
      t.match(await raw(port, `GET /x HTTP/1.1\r\n${upgrade}`), /^HTTP\/1.1 503 /)
    },
  )

  t.test('gets a 500 response and causes a fault event if the handler throws', async (t) => {
    const all = await pair({
      upgrade: () => {
        throw new Error('no')
      },
    })
    const faults: string[] = []
    all[0].cluster.on('fault', ({ message }) => void faults.push(message as string))
    const path = pathOf(all[0].ring, 'm0')
    t.match(await raw(all[0].port, `GET ${path} HTTP/1.1\r\n${upgrade}`), /^HTTP\/1.1 500 /)
    t.same(faults, ['a handler threw: no'])
  })
})
