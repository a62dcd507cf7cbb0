import { chmodSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import t from 'tap'
import { observe } from '../../lib/observe/index.js'
import { SharedStore, register } from '../support/accounts.js'
import { cluster } from '../support/real-cluster.js'
import { until } from '../support/until.js'

const TOKEN = 'a-token-of-some-length'

t.test(
  'every member serves the figures of all types, and their keys only with the token',
  async (t) => {
    const tokenFile = pathTo(t.testdir({ token: TOKEN }), 'token')
    chmodSync(tokenFile, 0o600)
    const [first, second, outsider] = await cluster(t, 3)
    const { carts } = await register([first, second], ['carts'], { store: new SharedStore() })
    first.ring('jobs', { slots: 4 })
    first.addStatus(() => ({ adapter: 'queue', name: 'mails' }))
    await until(() => outsider.member(first.id)?.rings.length === 2)
    await carts.get('ann').add('tea')
    const urls = await Promise.all(
      [first, outsider].map((member) => {
        const server = observe(member, { tokenFile })
        t.teardown(() => server.close())
        return server.listen()
      }),
    )
    const read = async (url: string): Promise<any> => (await fetch(`${url}entities`)).json()
    for (const url of urls) {
      const types = await read(url)
      t.match(types, { length: 1, 0: { type: 'carts', members: { length: 2 } } })
      t.notMatch(JSON.stringify(types), 'ann')
      const notable = `${url}entities/notable?type=carts`
      t.equal((await fetch(notable)).status, 401)
      const response = await fetch(notable, { headers: { authorization: `Bearer ${TOKEN}` } })
      t.match(await response.json(), { busiest: [['ann']], largest: [['ann']] })
    }

    const requested: string[] = []
    outsider.request = async (_member, _topic, body) => {
      requested.push(JSON.parse(String(body)).type)
      throw new Error('the link is down')
    }
    t.match(await read(urls[1]), [{ type: 'carts', error: 'the link is down' }])
    t.same(requested, ['carts'], 'a ring that is no entity type is not requested again')
  },
)
