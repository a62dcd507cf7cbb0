import { postgresSeeds } from '../../../lib/databases/postgres/index.js'
import { redisSeeds } from '../../../lib/databases/redis/index.js'
import { guideClient, guidePool } from '../../support/guide-clients.js'
import { until } from '../../support/until.js'

const [A, B] = ['10.0.0.1:7946', '[2001:db8::2]:7946']
const NAMES = [
  `'; drop table gyre_seeds; --`,
  '"a" $1 %s \\',
  '{a}*]]\r\n',
  'crème 🛒',
  'a\0b',
  '1 2',
  'null',
]

/** Checks a source with one client library against a real database. */
export async function checkSource(t, library, { url, deployment, port }) {
  const { close, ...client } = await (url
    ? guidePool(library, url)
    : guideClient(library, deployment, [port]))
  const sourceOf = (name) => {
    const options = { ...client, name, timeoutMs: 30_000 }
    const table = `seeds_${library.replace('-', '')}`
    return url ? postgresSeeds({ ...options, table }) : redisSeeds({ ...options, prefix: table })
  }
  const listed = async (source) => {
    const { ids, failures } = await source.find()
    if (failures.length > 0) throw failures[0]
    return Object.fromEntries(ids)
  }
  const register = async (name, endpoint, id) => {
    const source = sourceOf(name)
    const withdraw = source.announce(endpoint, id)
    await listed(source)
    return withdraw
  }
  t.teardown(close)

  const stops = await Promise.all(NAMES.map((name) => register(name, A, name)))
  for (const name of NAMES)
    t.strictSame(await listed(sourceOf(name)), { [A]: [name] }, 'names stay text')
  await Promise.all(stops.map((stop) => stop()))
  for (const name of NAMES) t.strictSame(await listed(sourceOf(name)), {}, 'the entry is deleted')

  const reader = sourceOf('shop')
  t.equal((await reader.find()).ownIp, '127.0.0.1')
  const stopOld = await register('shop', A, 'old')
  const running = [await register('shop', A, 'new')]
  await stopOld()
  running.push(await register('shop', B, 'b'))
  t.strictSame(await listed(reader), { [A]: ['new'], [B]: ['b'] }, "a successor's entry stays")
  await Promise.all(running.map((stop) => stop()))
}

/** Checks what a real database shows of members that are running, and that share an address. */
export async function checkRenewals(t, library, { url, deployment, port }) {
  const { close, ...client } = await (url
    ? guidePool(library, url)
    : guideClient(library, deployment, [port]))
  const options = { ...client, name: `renewals of ${library}`, timeoutMs: 30_000 }
  const [first, second, third] = [0, 1, 2].map(() => (url ? postgresSeeds : redisSeeds)(options))
  const stampOfB = async () => {
    await first.find()
    return first.gyreRegistry.entries().find(({ endpoint }) => endpoint === B).stamp
  }
  const stops = [first.announce(A, 'first'), third.announce(B, 'third')]
  t.teardown(() => Promise.all(stops.map((stop) => stop())).then(close))
  await Promise.all([first.find(), third.find()])
  const stamp = await stampOfB()
  stops.push(second.announce(A, 'second'))
  const rivals = () => [first, second].map(({ gyreRegistry }) => gyreRegistry.rivalAt(A))
  await until(() => rivals().every(Boolean), 90_000)
  t.same(rivals(), ['second', 'first'])
  t.equal(third.gyreRegistry.rivalAt(B), undefined)
  t.not(await stampOfB(), stamp, 'a renewal changes the stamp')
  const stamps = [await stampOfB(), await stampOfB(), await stampOfB()]
  t.ok(new Set(stamps).size < 3, 'a lookup does not change the stamp')
}
