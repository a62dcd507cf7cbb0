import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { joinCluster } from 'gyre'
import { type EntitySocket, entities, memoryStore } from 'gyre/entities'
import t, { type Test } from 'tap'
import '../support/children.js'
import { until } from '../support/until.js'
import { SavedPage } from './saved-page.js'

// Runs the code blocks of docs/guides/web.md on the real frameworks.
// test/docs/event-streams.release.real.test.ts runs the browser's blocks.

/** Each function completes a recipe to a module that exports a request listener. */
const FRAMEWORKS: Record<string, (recipe: string) => string> = {
  Express: (recipe) => `import express from 'express'
    const app = express().set('env', 'test').use(express.json())
    ${recipe}
    export default app`,
  Fastify: (recipe) => `import Fastify from 'fastify'
    const app = Fastify({ routerOptions: { maxParamLength: 9_000 } })
    ${recipe}
    await app.ready()
    export default app.routing`,
  Hono: (recipe) => `import { Hono } from 'hono'
    import { getRequestListener } from '@hono/node-server'
    const app = new Hono()
    ${recipe}
    export default getRequestListener(app.fetch)`,
  NestJS: (recipe) => `import 'reflect-metadata'
    import { NestFactory } from '@nestjs/core'
    ${recipe}
    const app = await NestFactory.create({ module: class {}, controllers: [BidsController] }, { logger: false })
    await app.init()
    export default app.getHttpAdapter().getInstance()`,
}

const folder = t.testdir()
const seed = `local:auctions-${process.pid}`
const guide = new SavedPage(folder, 'docs/guides/web.md', { 'local:auctions': seed })
const recipes = guide.fragments.filter((code) => code.includes('translator('))

const { Auction } = await guide.load('auction.js')
let closedSockets = 0
const connectedKeys: string[] = []
class LeakingAuction extends Auction {
  bid(price: unknown): number {
    if (price !== 'leak') return super.bid(price)
    const upstream = { status: 401, statusCode: 401, expose: true, headers: { via: 'secret' } }
    throw Object.assign(new Error('secret'), upstream, { code: 'constructor' })
  }
  onConnect(socket: EntitySocket): void {
    connectedKeys.push(this.key)
    if (/^[A-Z_]+$/.test(this.key)) throw Object.assign(new Error('secret'), { code: this.key })
    super.onConnect(socket)
    if (this.key === 'sold') socket.close()
  }
  onClose(): void {
    closedSockets++
  }
}
const worker = await joinCluster({ bind: '127.0.0.1:0', seeds: [seed] })
entities(worker, 'auctions', LeakingAuction as never, { store: memoryStore({ minMembers: 1 }) })
const { cluster, auctions } = await guide.load('caller.js')
t.teardown(() => Promise.all([worker.close(), cluster.close()]))

async function serve(t: Test, name: string, code: string): Promise<string> {
  const imports = "import { auctions } from './caller.js'; import { translator } from './errors.js'"
  guide.save(`${name}.js`, `${imports}\n${code}`)
  const server = createServer((await guide.load(`${name}.js`)).default).listen(0, '127.0.0.1')
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

t.test('the script makes its call, and exits', async (t) => {
  guide.save('script.js', guide.fragment('cluster.leave()'))
  const { stdout } = await promisify(execFile)(process.execPath, [join(folder, 'script.js')])
  t.equal(stdout, '10\n')
})

t.test('events are streamed until the browser disconnects', async (t) => {
  const url = await serve(t, 'prices', FRAMEWORKS.Hono(guide.fragment('/:id/prices')))
  let text = ''
  for await (const chunk of (await fetch(`${url}/lamp/prices`)).body!) {
    if (text === '') await auctions.get('lamp').bid(5)
    text += Buffer.from(chunk)
    if (text.endsWith('5\n\n')) break
  }
  t.equal(text, 'data: 0\n\ndata: 5\n\n')
  await until(() => closedSockets === 1)

  const head = await fetch(`${url}/monitored/prices`, { method: 'HEAD' })
  t.same([head.status, head.headers.get('content-type')], [200, 'text/event-stream'])

  const logged = t.capture(console, 'error')
  const read = async (key: string): Promise<string> => {
    const response = await fetch(`${url}/${key}/prices`)
    return `${response.status} ${await response.text()}`
  }
  t.equal(await read('sold'), '200 data: 0\n\nevent: end\ndata: [DONE]\n\n')
  t.equal(await read('NOT_FOUND'), '200 event: end\ndata: NOT_FOUND\n\n')
  t.equal(await read('k'.repeat(5_000)), '200 event: end\ndata: BAD_KEY\n\n')
  t.equal(await read('UNEXPECTED'), '200 ', 'any other error only ends the response')
  t.match(logged(), { length: 1, 0: { args: [{ code: 'UNEXPECTED' }] } })
  t.notOk(connectedKeys.includes('monitored'), 'a HEAD request opens no watcher')
})

t.test('the AI chat uses the files of the guide', async (t) => {
  for (const name of ['events.js', 'subscribe.js']) {
    t.equal(readFileSync(`examples/ai-chat/${name}`, 'utf8'), guide.file(name), name)
  }
})

for (const [at, [name, complete]] of Object.entries(FRAMEWORKS).entries()) {
  t.test(`${name} reveals only the listed errors`, async (t) => {
    const logged = t.capture(console, 'error')
    const url = await serve(t, name, complete(recipes[at]))
    const post = async (body: string, key = name): Promise<string> => {
      const headers = { 'content-type': 'application/json' }
      const response = await fetch(`${url}/${key}/bids`, { method: 'POST', headers, body })
      return `${response.status} ${await response.text()} ${[...response.headers]}`
    }
    t.match(await post('{"price":3}'), /^20[01] 3 /)
    t.match(await post('{"price":2}'), /^409 [^]*The bid is too low/)
    t.match(await post('{"price":3}', 'k'.repeat(5_000)), /^400 [^]*The id is invalid/)
    t.match(await post('{'), /^400 /)
    t.match(await post('{"price":"leak"}'), /^500 (?![^]*secret)/)
    t.match(logged(), { length: 1, 0: { args: [{ message: 'secret' }] } })
  })
}
