import { once } from 'node:events'
import { request } from 'node:http'
import { createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { raw } from '../../support/raw.js'
import { startSidecar } from '../../support/sidecar.js'
import { until } from '../../support/until.js'
import { pathOf, webNodes } from '../../support/web-nodes.js'

// Each character of these strings stands for one byte, as in the headers of Node.js.
const VALUES = [
  ...['résumé.pdf', '請求書.pdf'].map((name) => Buffer.from(name).toString('latin1')),
  'résumé.pdf',
]

t.test(
  'two sidecars relay the bytes of headers in any order, and before a late body',
  async (t) => {
    let respond
    const service = createServer((socket) => socket.once('data', () => respond(socket)))
    await once(service.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => service.close())
    const first = await startSidecar(t, service.address().port)
    const seeds = [first.cluster.self.endpoint]
    const all = [first, await startSidecar(t, service.address().port, { seeds })]
    await until(() => all.every(({ ring }) => ring.owned.length > 0))
    const path = pathOf(first.ring, first.cluster.id)

    async function download(port, lines, isLate) {
      const head = ['HTTP/1.1 200 OK', 'connection: close', ...lines, '\r\n'].join('\r\n')
      let connection
      respond = (socket) => (connection = socket).write(isLate ? head : `${head}%PDF`, 'latin1')
      const sent = request({ host: '127.0.0.1', port, path, agent: false }).end()
      const [response] = await once(sent, 'response')
      connection.end(isLate ? '%PDF' : '')
      const { headers } = response
      return [headers['content-disposition'], headers['x-name'], await text(response)]
    }

    for (const value of VALUES) {
      const names = [`content-disposition: ${value}`, `x-name: ${value}`]
      for (const lines of [
        names,
        [...names, 'content-length: 4'],
        ['content-length: 4', ...names],
      ]) {
        for (const { port } of all) {
          t.same(await download(port, lines, false), [value, value, '%PDF'], lines[0])
          t.same(await download(port, lines, true), [value, value, '%PDF'], `late, ${lines[0]}`)
        }
      }
    }
  },
)

t.test('a member relays the bytes of request headers, trailers and handshakes', async (t) => {
  const upgrade = ({ headers }, socket) => {
    const status = headers.upgrade === 'accepted' ? '101 Switching Protocols' : '403 Forbidden'
    const lines = ['connection: upgrade', 'upgrade: accepted', `x-name: ${headers['x-name']}`]
    socket.resume().end([`HTTP/1.1 ${status}`, ...lines, '\r\n'].join('\r\n'), 'latin1')
  }
  const handler = ({ headers }, response) => {
    response.write('body')
    response.addTrailers({ 'x-name': headers['x-name'] })
    response.end()
  }
  const [relay] = await webNodes(t, 2, () => handler, { upgrade, profile: 'lan' })
  const offers = ['accepted', 'rejected'].map((one) => `connection: upgrade\r\nupgrade: ${one}`)
  for (const value of VALUES) {
    for (const connection of ['connection: close', ...offers]) {
      const lines = ['host: a', connection, `x-name: ${value}`, '\r\n']
      const head = [`GET ${pathOf(relay.ring, 'm1')} HTTP/1.1`, ...lines].join('\r\n')
      t.match(await raw(relay.port, head), `x-name: ${value}\r\n`)
    }
  }
})
