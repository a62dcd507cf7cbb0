import { EventEmitter, once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { objectGuard, redisGuard, sqlGuard } from '../../lib/databases/guards.js'

// Tests of the object store guard. The database guards are tested in test/databases/guards.real.test.ts.

t.test('invalid tokens, table names and attempt counts are rejected', async (t) => {
  const nobody = (): Promise<never> => Promise.reject(new Error('not to be asked'))
  const wrong = ['', '-1', '1.5', 'abc', '9223372036854775808', '12345678901234567890', 5 as never]
  for (const token of wrong) {
    const refused = { code: 'BAD_OPTION', message: /^token: / }
    await t.rejects(sqlGuard().enter(nobody, 'x', token), refused)
    await t.rejects(redisGuard(nobody).run('x', token, 'SET', '1'), refused)
    await t.rejects(objectGuard({ fetch: nobody }).put('http://x', '', token), refused)
  }
  for (const table of ['', '1x', 'a b', 'a.b.c']) {
    t.throws(() => sqlGuard({ table }), { code: 'BAD_OPTION', message: /^table: / })
  }
  for (const tries of [0, 101, 1.5, Number.NaN]) {
    t.throws(() => objectGuard({ tries }), { code: 'BAD_OPTION', message: /^tries: / })
  }
})

/** A stored object that gets a new version on every write, as in Azure and GCS. */
interface StoredObject {
  readonly body: string
  readonly version: number
  readonly token: string | undefined
}

/** Starts an HTTP object store that supports conditional PUT. */
async function startStore(t: Test, before: (request: IncomingMessage) => number | undefined) {
  const objects = new Map<string, StoredObject>()
  const answer = (response: ServerResponse, status: number, held?: StoredObject): void => {
    if (held !== undefined) response.setHeader('etag', `"v${held.version}"`)
    if (held?.token !== undefined) response.setHeader('x-amz-meta-gyre-token', held.token)
    response.writeHead(status).end()
  }
  const server = createServer(async (request, response) => {
    const body = await text(request)
    const forced = before(request)
    const url = request.url as string
    const held = objects.get(url)
    if (forced !== undefined) return answer(response, forced)
    if (request.method === 'HEAD') return answer(response, held ? 200 : 404, held)
    const { 'if-match': match, 'if-none-match': none } = request.headers
    const passes = held ? match === `"v${held.version}"` && none === undefined : none === '*'
    if (!passes) return answer(response, 412)
    const token = request.headers['x-amz-meta-gyre-token'] as string | undefined
    const stored = { body, version: (held?.version ?? 0) + 1, token }
    objects.set(url, stored)
    answer(response, 200, stored)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { url, objects }
}

t.test('the object guard', async (t) => {
  t.test('rejects a write with a lower token', async (t) => {
    const { url, objects } = await startStore(t, () => undefined)
    const guard = objectGuard()
    t.equal(
      (await guard.put(`${url}/a`, 'one', '99', { 'content-type': 'text/plain' })).status,
      200,
    )
    t.equal((await guard.put(`${url}/a`, Buffer.from('two'), '100')).status, 200)
    const stale = {
      code: 'STALE_TOKEN',
      message: /\/a": got 99, but the store has already seen 100/,
    }
    await t.rejects(guard.put(`${url}/a`, 'late', '99'), stale)
    t.match(objects.get('/a'), { body: 'two', version: 2, token: '100' })
  })

  t.test('rejects a stale write that races with a newer one', async (t) => {
    const steps = new EventEmitter()
    const sent: string[] = []
    const { url, objects } = await startStore(t, ({ method }) => void sent.push(method as string))
    // The previous owner pauses between its HEAD and its PUT.
    const slow = async (to: string, init: RequestInit): Promise<Response> => {
      if (init.method === 'PUT') {
        const going = once(steps, 'go')
        steps.emit('looked')
        await going
      }
      return fetch(to, init)
    }
    await objectGuard().put(`${url}/a`, 'first', '5')
    const looked = once(steps, 'looked')
    const late = objectGuard({ fetch: slow }).put(`${url}/a`, 'late', '5')
    const refused = t.rejects(late, { code: 'STALE_TOKEN' })
    await looked
    await objectGuard().put(`${url}/a`, 'heir', '9')
    steps.emit('go')
    await refused
    t.equal(objects.get('/a')?.body, 'heir')
    t.same(
      sent.slice(-2),
      ['PUT', 'HEAD'],
      'the guard reads the object again after the failed write',
    )
  })

  t.test('recreates an object that is deleted between HEAD and PUT', async (t) => {
    const { url, objects } = await startStore(t, ({ method }) => {
      // S3 also returns 404 in this case, because there is no object to compare.
      return method === 'PUT' && objects.delete('/a') ? 404 : undefined
    })
    objects.set('/a', { body: 'old', version: 1, token: '4' })
    t.equal((await objectGuard().put(`${url}/a`, 'new', '5')).status, 200)
    t.match(objects.get('/a'), { body: 'new', token: '5' })
  })

  t.test('keeps the write with the highest token among concurrent writes', async (t) => {
    const { url, objects } = await startStore(t, () => undefined)
    const guard = objectGuard({ tries: 100 })
    const tokens = Array.from({ length: 20 }, (_, i) => String(1 + ((i * 7) % 20)))
    await Promise.allSettled(tokens.map((token) => guard.put(`${url}/b`, token, token)))
    t.match(objects.get('/b'), { body: '20', token: '20' })
  })

  t.test('returns error responses unchanged, and rejects an unsuitable store', async (t) => {
    const answers: (number | undefined)[] = [403]
    const { url, objects } = await startStore(t, () => answers.shift())
    const guard = objectGuard({ tries: 2 })
    t.equal((await guard.put(`${url}/c`, 'x', '1')).status, 403)
    answers.push(undefined, 500)
    t.equal((await guard.put(`${url}/c`, 'x', '1')).status, 500)
    answers.push(undefined, 409, undefined, 412)
    await t.rejects(guard.put(`${url}/c`, 'x', '1'), {
      code: 'BUSY',
      message: /all 2 attempts/,
    })
    answers.push(200)
    await t.rejects(guard.put(`${url}/c`, 'x', '1'), {
      code: 'BAD_OPTION',
      message: /did not return a strong ETag/,
    })
    objects.set('/c', { body: '', version: 1, token: 'mine' })
    await t.rejects(guard.put(`${url}/c`, 'x', '1'), { code: 'BAD_OPTION', message: /"mine"/ })
  })
})
