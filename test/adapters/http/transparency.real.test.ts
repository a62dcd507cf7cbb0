import { once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import t from 'tap'
import { pathPart } from '../../../lib/adapters/http/index.js'
import { ownerHeader, parseOwnerHeader } from '../../../lib/adapters/http/headers.js'
import { agent } from '../../support/ask.js'
import { raw } from '../../support/raw.js'
import { several } from '../../support/systems.js'
import { pathOf, webNodes } from '../../support/web-nodes.js'
import '../../support/children.js'

// Checks that a request gets the same response whichever member receives it.

t.teardown(() => agent.destroy())

const close = 'host: x\r\nconnection: close\r\n\r\n'

t.test('a handler sees the IP address of the client', several, async (t) => {
  // The app trusts one proxy, as it would behind a load balancer.
  const { default: express } = (await import('express' as string)) as any
  const app = express().set('trust proxy', 1)
  app.use((asked: any, response: any) => {
    const { socket } = asked
    socket.setNoDelay(true)
    socket.allowHalfOpen = true
    const same = socket.once === socket.once && socket.allowHalfOpen
    response.send(`${asked.ip} ${socket.remoteAddress} ${asked.get('x-forwarded-for')} ${same}`)
  })
  const all = await webNodes(t, 2, () => app)
  for (const owner of ['m0', 'm1']) {
    const path = pathOf(all[0].ring, owner)
    const from = async (...proxies: string[]): Promise<string> => {
      const headers = proxies.length > 0 ? { 'x-forwarded-for': proxies } : {}
      const options = { port: all[0].port, path, headers, localAddress: '127.0.0.5' }
      const [answer] = (await once(request(options).end(), 'response')) as [IncomingMessage]
      return String((await answer.toArray())[0])
    }
    t.equal(await from(), '127.0.0.5 127.0.0.5 undefined true', owner)
    t.equal(await from('6.6.6.6'), '6.6.6.6 127.0.0.5 6.6.6.6 true', owner)
    t.equal(await from('6.6.6.6', '10.1.1.1'), '10.1.1.1 127.0.0.5 6.6.6.6, 10.1.1.1 true', owner)
  }
})

t.test(
  'long headers are forwarded, and a response that cannot be forwarded is not retried',
  async (t) => {
    let handled = 0
    let length = 100_000
    const all = await webNodes(t, 2, () => (_asked, response) => {
      handled++
      response.writeHead(200, { link: 'x'.repeat(length) }).end('page')
    })
    const faults: string[] = []
    all[0].cluster.on('fault', ({ code }) => void faults.push(code))
    const target = `GET ${pathOf(all[0].ring, 'm1')} HTTP/1.1\r\n${close}`
    t.match(await raw(all[0].port, target), /^HTTP\/1.1 200 OK\r\nlink: x{100000}\r\n[^]*page/)
    length = 2_000_000
    t.match(await raw(all[0].port, target), /^HTTP\/1.1 502 [^]*not valid HTTP, or its headers/)
    t.equal(handled, 2)
    t.same(faults, ['CALL_LOST'])
  },
)

t.test('headers and early hints are forwarded without waiting for the body', async (t) => {
  let isBodyHeld = true
  let sendBody = (): void => {}
  const all = await webNodes(t, 2, () => (_asked, response) => {
    response.writeEarlyHints({ link: '</style.css>; rel=preload; as=style' })
    response.writeHead(200, { 'x-first': 'yes' }).flushHeaders()
    sendBody = () => void response.end('late')
    if (!isBodyHeld) sendBody()
  })
  for (const owner of ['m0', 'm1']) {
    const asked = request({ port: all[0].port, path: pathOf(all[0].ring, owner) }).end()
    const answered = once(asked, 'response') as Promise<[IncomingMessage]>
    const [{ headers, statusCode }] = (await once(asked, 'information')) as [IncomingMessage]
    t.match([statusCode, headers.link], [103, /style.css/])
    const [answer] = await answered
    t.equal(answer.headers['x-first'], 'yes')
    sendBody()
    t.equal(String((await answer.toArray())[0]), 'late')
  }
  isBodyHeld = false
  const old = await raw(all[0].port, `GET ${pathOf(all[0].ring, 'm1')} HTTP/1.0\r\n\r\n`)
  t.match(old, /^HTTP\/1.1 200 /, 'an HTTP/1.0 client receives no early hints')
})

t.test('early hints that Node.js rejects are dropped', async (t) => {
  const all = await webNodes(t, 2, () => (_asked, response) => {
    response.socket?.write('HTTP/1.1 103 Early Hints\r\nlink: odd\r\n\r\n')
    response.socket?.write('HTTP/1.1 103 Early Hints\r\nx-other: 1\r\n\r\n')
    response.end('page')
  })
  const target = `GET ${pathOf(all[0].ring, 'm1')} HTTP/1.1\r\n${close}`
  t.match(await raw(all[0].port, target), /^HTTP\/1.1 200 [^]*page/)
})

t.test('the owner header can carry any member id, including non-ASCII ones', (t) => {
  for (const id of [
    'web-1.eu:80',
    'узел-2',
    'コンピュータ',
    'Κόμβος',
    'a\r\nset-cookie: x',
    '100%',
  ]) {
    const headers = ownerHeader(id)
    t.match(headers['gyre-owner'], /^[!-~]+$/)
    t.equal(parseOwnerHeader(421, headers), id)
  }
  t.equal(
    parseOwnerHeader(421, { 'gyre-owner': '100%' }),
    '100%',
    'an id that cannot be decoded is accepted',
  )
  t.equal(parseOwnerHeader(200, { 'gyre-owner': 'a' }), undefined)
  t.end()
})

t.test('pathPart returns the same key for every encoding of a URL', (t) => {
  const second = pathPart(2)
  for (const url of [
    '/users/K%C3%B6ln',
    '/users/K%c3%b6ln?page=2',
    '/users/%4Böln/cart',
    'http://a.example/users/K%C3%B6ln#top',
    'HTTPS://a.example:8080/users/K%C3%B6ln',
  ]) {
    t.equal(second({ url }), 'Köln', url)
  }
  for (const url of ['/users', '/users/', '/users/%ff', '/users/100%', '*', undefined]) {
    t.equal(second({ url }), undefined, String(url))
  }
  t.equal(pathPart(1)(new Request('http://a.example/ann?x=1')), 'ann')
  for (const place of [0, 1.5, NaN]) t.throws(() => pathPart(place), { code: 'BAD_OPTION' })
  t.end()
})

t.test(
  'a handler sees the original Content-Length of an empty body, and no internal headers',
  async (t) => {
    const all = await webNodes(t, 2, () => (asked, response) => {
      const { 'content-length': length, ...others } = asked.headersDistinct
      const names = Object.keys(others).filter((name) => name.startsWith('gyre'))
      response.end(`${asked.headers['content-length']} ${length} ${others.host} [${names}]`)
    })
    for (const owner of ['m0', 'm1']) {
      const ask = async (method: string, more: string): Promise<string | undefined> => {
        const head = `${method} ${pathOf(all[0].ring, owner)} HTTP/1.1\r\nGyre-Empty: 0\r\n${more}${close}`
        return (await raw(all[0].port, head)).split('\r\n').at(-1)
      }
      for (const method of ['GET', 'DELETE', 'POST']) {
        t.equal(await ask(method, ''), 'undefined undefined x []', `${method} at ${owner}`)
        t.equal(await ask(method, 'Content-Length: 0\r\n'), '0 0 x []', `${method} at ${owner}`)
      }
    }
  },
)

t.test(
  'an event stream ends when its slot moves, whether Content-Type or Accept identifies it',
  async (t) => {
    const all = await webNodes(t, 2, () => ({ headers }, response) => {
      const type = headers.accept === undefined ? { 'Content-Type': 'Text/Event-Stream' } : {}
      response.writeHead(200, type).write('data: 1\n\n')
    })
    const path = pathOf(all[0].ring, 'm1')
    const asked = all.flatMap(({ port }) => {
      return [{}, { accept: 'text/event-stream' }].map((headers) =>
        request({ port, path, headers }).end(),
      )
    })
    const answers = await Promise.all(
      asked.map(async (one) => (await once(one, 'response'))[0] as IncomingMessage),
    )
    all[1].cluster.setTraits({ weight: 0 })
    const ended = answers.map((answer) =>
      once(answer.resume(), 'end', { signal: AbortSignal.timeout(5_000) }),
    )
    await t.resolves(Promise.all(ended))
  },
)
