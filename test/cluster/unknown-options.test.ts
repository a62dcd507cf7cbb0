import t, { type Test } from 'tap'
import { checkOptionNames } from '../../lib/base/option-validation.js'
import { objectGuard, sqlGuard } from '../../lib/databases/guards.js'
import { fetchOnRing, httpOnRing } from '../../lib/adapters/http/index.js'
import { openSwarm } from '../../lib/adapters/hyperswarm/index.js'
import { joinCluster } from '../../lib/index.js'
import { postgresLeases } from '../../lib/databases/postgres/index.js'
import { Ring } from '../../lib/rings/placement/index.js'
import { simulate } from '../../sim/index.js'

// Every function that takes options rejects unknown ones, because a misspelt option would otherwise
// be silently ignored.

/**
 * Calls that each pass a misspelt option. Each key is the correct option name, which the error
 * should suggest.
 */
type Calls = Readonly<Record<string, () => unknown>>

const refuse = async (t: Test, calls: Calls): Promise<void> => {
  for (const [hint, call] of Object.entries(calls)) {
    await t.rejects(async () => call(), { code: 'BAD_OPTION', message: `did you mean ${hint}?` })
  }
}

t.test('top-level functions reject a misspelt option and suggest the correct name', async (t) => {
  const keyOf = (): string => ''
  const addressOf = keyOf
  const query = (): never => null as never
  const ring = null as never
  await refuse(t, {
    seeds: () => joinCluster({ sedes: [] } as object),
    slots: () => new Ring({ slot: 4 } as object),
    remove: () => new Ring().plan({ remov: ['a'] } as object),
    keptBytes: () => httpOnRing(ring, { keyOf, addressOf, keepBytes: 7 } as never),
    route: () => fetchOnRing(ring, { keyOf, rout: 'x' } as never, query),
    table: () => postgresLeases({ query, tabel: 'x' } as never),
    tries: () => objectGuard({ trys: 5 } as object),
    topic: () => openSwarm({ topik: 'x' } as never),
    nodes: () => simulate({ node: 5 } as never, async () => {}),
  })
  t.throws(() => sqlGuard({ colour: 'x' } as object), { message: 'unknown option "colour"' })
  t.throws(() => checkOptionNames({ a: true }, null as never, 'x'), { message: /x: .*, got null/ })
})

t.test(
  'methods of clusters and rings reject misspelt options and values of the wrong type',
  async (t) => {
    await simulate({ nodes: 1 }, async (world) => {
      const cluster = await world.join(0)
      const ring = cluster.ring('jobs', { slots: 16 })
      await ring.settled()
      const body = Buffer.of(1)
      await refuse(t, {
        replicas: () => cluster.ring('jobs', { replica: 2 } as object),
        weight: () => cluster.setTraits({ wieght: 2 } as object),
        reliable: () => cluster.send('node-0', 'x', body, { relaible: true } as object),
        timeoutMs: () => cluster.request('node-0', 'x', body, { timeoutMS: 5 } as object),
        filter: () => cluster.query('x', body, { filters: () => true } as object).next(),
        exclusive: () => ring.run('a', () => {}, { exclusiv: true } as object),
        idempotent: () => ring.handle('x', () => {}, { idempotend: true } as object),
        signal: () => ring.forward('x', 'a', body, { signals: 1 } as object),
      })
      await t.rejects(ring.settled({ timeoutMs: '5' } as never), {
        message: /timeoutMs: .*got "5"/,
      })
      await t.rejects(ring.settled(500 as never), { message: /an options object, got 500/ })
      t.throws(() => ring.plan({ remove: 'b' } as never), {
        message: /a list of member ids, got "b"/,
      })
      t.throws(() => cluster.setTraits({ weight: '2' } as never), { message: /weight.*got "2"/ })
    })
  },
)

t.test('owners, events and slot contexts serialise to JSON, with terms as strings', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    const ring = cluster.ring('jobs:eu', { slots: 1 })
    const shares: unknown[] = []
    ring.on('acquire', (share) => void shares.push(JSON.parse(JSON.stringify(share))))
    await ring.settled()
    const owner = ring.owner('a')!
    const token = owner.term.toString()
    t.match(JSON.parse(JSON.stringify(owner)), { member: { id: 'node-0' }, slot: 0, term: token })
    t.match(shares, [{ slots: [0], term: token, token, reason: 'join' }])
    const own = await ring.run('a', (given) => JSON.parse(JSON.stringify(given)))
    t.same(own, { slot: 0, token })
    // Names that contain colons must not collide. Route "do" of ring "jobs:eu" differs from route
    // "eu:do" of ring "jobs".
    const other = cluster.ring('jobs', { slots: 1 })
    await other.settled()
    ring.handle('do', () => Buffer.from('ring jobs:eu'))
    other.handle('eu:do', () => Buffer.from('ring jobs'))
    t.equal(String(await ring.forward('do', 'a', Buffer.of(1))), 'ring jobs:eu')
    t.equal(String(await other.forward('eu:do', 'a', Buffer.of(1))), 'ring jobs')
  })
})

t.test('routing keys are limited to 65,535 bytes', (t) => {
  const ring = new Ring({ slots: 16 })
  for (const key of ['x'.repeat(65_535), 'é'.repeat(32_767), new Uint8Array(65_535)]) {
    t.ok(ring.slotOf(key) >= 0)
  }
  for (const key of ['x'.repeat(65_536), 'é'.repeat(32_768), new Uint8Array(65_536)]) {
    t.throws(() => ring.slotOf(key), { code: 'BAD_KEY', message: /at most 65535 bytes, got 65536/ })
  }
  t.end()
})
