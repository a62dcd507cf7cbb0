import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import t from 'tap'
import type { Endpoint } from '../../../lib/base/endpoint.js'
import { combineSources } from '../../../lib/membership/discovery/discovery.js'
import { mdnsSeeds } from '../../../lib/membership/discovery/mdns.js'
import { joinCluster } from '../../../lib/index.js'
import { until } from '../../support/until.js'

// Tests seed discovery by multicast DNS on the loopback interface.

const name = `test-${randomBytes(6).toString('hex')}`

t.test('members on one network find each other without a configured address', async (t) => {
  const seeds = [`mdns:${name}`]
  const join = (id: string) => joinCluster({ id, seeds })
  const first = await join('first')
  t.teardown(() => first.close())
  const others = await Promise.all([join('second'), join('third')])
  t.teardown(() => Promise.all(others.map((one) => one.close())))
  await until(() => [first, ...others].every(({ members }) => members.length === 3))

  await others[0].leave()
  const source = mdnsSeeds(name)
  const withdraw = source.announce!('127.0.0.1:9' as Endpoint)
  const { endpoints } = await source.find()
  withdraw()
  const left = ['127.0.0.1:9', first.self.endpoint, others[1].self.endpoint]
  t.same(endpoints.toSorted(), left.toSorted())
})

t.test('unrelated and invalid mDNS records are ignored', async (t) => {
  const source = mdnsSeeds(name)
  const withdraw = source.announce!('[::1]:9' as Endpoint)
  t.teardown(withdraw)
  const open = createRequire(import.meta.url)('multicast-dns')
  const liar = open({ bind: '0.0.0.0', interface: '127.0.0.1' })
  t.teardown(() => liar.destroy())
  const service = `${name}._gyre._udp.local`
  let isAsked = false
  liar.on('query', ({ questions }) => (isAsked ||= questions.some((one) => one.name === service)))
  await once(liar, 'ready')
  const found = source.find()
  await until(() => isAsked)
  const answer = (port: number, target: string) => ({
    name: service,
    type: 'SRV',
    data: { port, target },
  })
  liar.respond({ answers: [{ name: service, type: 'A', data: '127.0.0.1' }] })
  liar.respond({
    answers: [answer(0, 'x.local'), answer(5, 'y.local'), answer(6, 'z.local')],
    additionals: [
      { name: 'x.local', type: 'A', data: '127.0.0.1' },
      { name: 'y.local', type: 'TXT', data: 'no address' },
    ],
  })
  liar.query('other._gyre._udp.local', 'SRV')
  t.same(await found, { endpoints: ['[::1]:9'], failures: [] })
})

t.test(
  'the other seeds are used when the mDNS package or the network is unavailable',
  async (t) => {
    t.throws(() => mdnsSeeds('a.b'), { code: 'BAD_ENDPOINT', message: /mdns:NAME.*"a\.b"/ })
    const missing = mdnsSeeds('shop', () => {
      throw new Error('not installed')
    })
    missing.announce!('127.0.0.1:9' as Endpoint)()
    const broken = {
      find: () => Promise.resolve({ endpoints: ['127.0.0.1:1' as Endpoint], failures: [] }),
      announce: () => {
        throw new Error('no entry')
      },
    }
    const all = combineSources([missing, broken])
    all.announce!('127.0.0.1:9' as Endpoint)()
    t.match(await all.find(), {
      endpoints: ['127.0.0.1:1'],
      failures: [
        { code: 'SEED_UNRESOLVED', message: 'seed mdns:shop: not installed' },
        { code: 'SEEDS_UNREADABLE', message: /no entry/ },
      ],
    })
    const deaf = {
      on: () => deaf,
      removeListener: () => deaf,
      destroy: () => {},
      query: (_: string, __: string, done: (error: Error) => void) =>
        done(new Error('ENETUNREACH')),
    }
    t.match(await mdnsSeeds('shop', () => () => deaf as never).find(), {
      failures: [{ message: /ENETUNREACH/ }],
    })
    let destroyed = 0
    const quiet = {
      ...deaf,
      destroy: () => void destroyed++,
      on: () => quiet,
      query: (_: string, __: string, done: () => void) => done(),
    }
    t.same(await mdnsSeeds('shop', () => () => quiet as never).find(), {
      endpoints: [],
      failures: [],
    })
    t.equal(destroyed, 1)
  },
)
