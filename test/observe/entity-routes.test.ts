import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { observe } from '../../lib/observe/index.js'
import { withMembers } from '../entities/members.js'
import { Account } from '../support/accounts.js'

const TOKEN = 'a token of sixteen characters'

/** Passes a request to the listener without a socket. Resolves with the status code and the content. */
function request(listener: any, url: string, body?: object, token = TOKEN): Promise<[number, any]> {
  return new Promise((resolve) => {
    let status = 0
    const response = {
      setHeader() {},
      writeHead: (code: number) => ((status = code), response),
      end: (text: string) => resolve([status, status === 200 ? JSON.parse(text) : text]),
    }
    const headers = { host: 'localhost', authorization: `Bearer ${token}` }
    const iterator = (): Buffer[] => [Buffer.from(JSON.stringify(body))]
    listener({ url, method: body ? 'POST' : 'GET', headers, iterator, socket: {} }, response)
  })
}

t.test('the admin server lists, inspects and repairs entities for its token only', async (t) => {
  const tokenFile = join(t.testdir(), 'token')
  writeFileSync(tokenFile, TOKEN, { mode: 0o600 })
  await withMembers(2, async (members, world) => {
    const [carts] = await members.open('carts', Account)
    for (const key of ['eu/ann', 'us/bob']) await carts.get(key).add('tea')
    const server = world.node(0).run(() => observe(members.clusters[0], { tokenFile }))
    const ask = (url: string, body?: object, token?: string) => {
      return world.node(0).run(() => request(server.listener, url, body, token))
    }
    const listing = '/entities/keys?type=carts&prefix=eu/&limit=10'
    t.same(await ask(listing), [200, { keys: ['eu/ann'] }])
    t.match(await ask(listing, undefined, 'wrong'), [401, /token/])
    t.match(await ask(`${listing}&cursor=x`), [400, /expected the cursor/])
    t.match(await ask('/entities/inspect?type=carts&key=eu/ann'), [
      200,
      { state: { items: ['tea'] } },
    ])
    const repair = { type: 'carts', key: 'eu/ann', action: 'delete' }
    t.match(await ask('/entities/repair', repair, 'wrong'), [401, /token/])
    t.same(await ask('/entities/repair', repair), [200, { changed: true }])
    t.same(await ask(listing), [200, { keys: [] }])
    t.match(await ask('/actions/entities-describe?of=carts', {}), [200, { stateVersion: 1 }])
    t.match(await ask('/entities'), [200, [{ type: 'carts' }]])
    t.match(await ask('/entities/notable?type=carts'), [200, Object])
    await server.close()
  })
})
