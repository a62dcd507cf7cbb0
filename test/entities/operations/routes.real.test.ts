import { once } from 'node:events'
import { connect } from 'node:net'
import t from 'tap'
import { observe } from '../../../lib/observe/index.js'
import { SharedStore, register } from '../../support/accounts.js'
import { cluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { TOKEN, startAdminServer } from '../../support/admin-server.js'

/** Sends a GET request, or a POST request if there is a body. */
async function request(url: string, body?: unknown, token = TOKEN): Promise<[number, any]> {
  const post = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(url, { ...post, headers: { authorization: `Bearer ${token}` } })
  return [response.status, await (response.ok ? response.json() : response.text())]
}

t.test('a body is rejected with its cause, and its connection stays usable', async (t) => {
  const [member] = await cluster(t, 1)
  await register([member], ['carts'], {})
  const { port } = new URL((await startAdminServer(t, member, t.testdir())).url)
  const socket = connect(Number(port), '127.0.0.1')
  t.teardown(() => socket.destroy())
  for (const [state, response] of [
    [`"${'x'.repeat(9e6)}"`, / 413 /],
    [`[${'{},'.repeat(7e5)}{}]`, / 400 .*more values than fit/s],
    ['['.repeat(1e5), / 400 .*nested too deeply/s],
    ['"Zoë"', / 400 .*not valid UTF-8/s],
    ['1', / 200 /],
  ] as const) {
    const body = `{"type":"carts","key":"ann","action":"replace","state":${state}}`
    const headers = `host: localhost\r\nauthorization: Bearer ${TOKEN}\r\ncontent-length: ${body.length}`
    socket.write(`POST /entities/repair HTTP/1.1\r\n${headers}\r\n\r\n${body}`, 'latin1')
    let text = ''
    while (!text.endsWith('0\r\n\r\n')) text += (await once(socket, 'data'))[0]
    t.match(text, response)
  }
})

t.test('any member serves the entity routes, and only with the admin token', async (t) => {
  const folder = t.testdir()
  const [agent, ...hosts] = await cluster(t, 3)
  const { carts } = await register(hosts, ['carts'], { store: new SharedStore() })
  await until(() => agent.members.filter(({ rings }) => rings.length > 0).length === 2)
  const keys = Array.from({ length: 20 }, (_, index) => `a&b/${index}`)
  for (const key of [...keys, 'ann']) await carts.get(key).add('secret')

  for (const member of [agent, hosts[0]]) {
    const url = `${(await startAdminServer(t, member, folder)).url}entities`
    const listed: string[] = []
    for (let cursor = ''; cursor !== undefined;) {
      const [, page] = await request(`${url}/keys?type=carts&prefix=a%26&limit=4&cursor=${cursor}`)
      listed.push(...page.keys)
      cursor = page.cursor
    }
    t.same(listed.toSorted(), keys.toSorted())
    const repair = {
      type: 'carts',
      key: 'ann',
      action: 'replace',
      state: { items: [member.id] },
      overwrite: true,
    }
    t.same(await request(`${url}/repair`, repair), [200, { changed: true }])
    const details = { exists: true, state: repair.state }
    t.match(await request(`${url}/inspect?type=carts&key=ann`), [200, details])
    t.match(await request(`${url}/inspect?type=carts&key=bob`), [200, { exists: false }])

    const mistakes: readonly (readonly [path: string, error: RegExp, body?: unknown])[] = [
      ['keys', /has not registered the entity type ""/],
      ['keys?type=stock', /has not registered the entity type "stock"/],
      ['keys?type=carts&limit=0', /limit: expected an integer from 1 to 1000, got 0/],
      ['keys?type=carts&limit=all', /limit: expected .*got "all"/],
      ['keys?type=carts&cursor=x', /expected the cursor of the previous page/],
      ['keys?type=carts&cursor=e30', /expected the cursor of the previous page/],
      ['inspect?type=carts', /expected the key to be a string/],
      ['repair', /has not registered the entity type ""/, null],
      ['repair', /action: expected "retry" or/, { type: 'carts', key: 'ann' }],
      ['repair', /unknown option "state"/, { ...repair, action: 'delete' }],
    ]
    for (const [path, error, body] of mistakes) {
      t.match(await request(`${url}/${path}`, body), [400, error], path)
    }
  }

  const disabled = observe(hosts[1])
  t.teardown(() => disabled.close())
  const servers = [
    [(await startAdminServer(t, hosts[1], folder)).url, 401, /^the admin token is missing/],
    [await disabled.listen(), 403, /because the member has no admin token/],
  ] as const
  for (const [url, ...rejection] of servers) {
    const repair = { type: 'carts', key: 'ann', action: 'delete' }
    t.match(await request(`${url}entities/keys?type=carts`, undefined, ''), rejection)
    t.match(await request(`${url}entities/inspect?type=carts&key=ann`, undefined, ''), rejection)
    t.match(await request(`${url}entities/repair`, repair, 'a guess'), rejection)
  }
  t.same(await carts.get('ann').list(), [hosts[0].id])
})
