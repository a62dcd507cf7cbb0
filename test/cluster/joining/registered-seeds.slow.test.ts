import t from 'tap'
import { GyreError, newKey } from '../../../lib/index.js'
import { withTables } from '../../entities/stores/memory/memory-tables.js'
import { rounds } from '../../support/rounds.js'
import { query } from '../rings/slow-code.js'

const isReady = ({ cluster }) => cluster.readiness().ready
const troublesOf = ({ cluster }) => cluster.status().troubles

/** A registry that lists the nodes or addresses in `listed`, and whose state the test controls. */
function registryOf(world, listed, isComplete = true) {
  const source = {
    listed,
    isComplete,
    gyreRegistry: { failure: () => source.failure, entries: () => [], rivalAt() {} },
    watch: (changed) => void (source.changed = changed),
    async find() {
      const endpoints = source.listed.map((one) =>
        typeof one === 'string' ? one : world.node(one).endpoint,
      )
      return { endpoints, failures: [], isComplete: source.isComplete }
    },
  }
  return source
}

for (let seed = 1; seed <= rounds(30, 2); seed++) {
  t.test(`members with an incomplete list start no second memory store (seed ${seed})`, (t) =>
    withTables(
      { nodes: 4, started: 0, seed, minMembers: 1 + (seed % 2), checks: false },
      async (tables, world) => {
        for (const at of [0, 1]) await tables.start(at, { seeds: [registryOf(world, [0, 1])] })
        await tables.settled()
        await tables.fill(0, 20)
        const source = registryOf(world, [2, 3], false)
        const late = [
          await tables.start(2, { seeds: [source] }),
          await tables.start(3, { seeds: [source] }),
        ]
        await world.sleep(20_000)
        t.equal(late[0].cluster.members.length, 2, 'the new members have met each other')
        t.same(late.map(isReady), [false, false])
        t.match(late[0].cluster.readiness().reasons[0], 'must wait for the lookup of seeds[0]')
        t.notOk((await tables.survey(2, 1)).missing, 'no empty store responds')

        const heal = world.partition([
          [0, 1],
          [2, 3],
        ])
        Object.assign(source, { listed: [0, 1, 2, 3], isComplete: true })
        await world.sleep(20_000)
        t.same(late.map(isReady), [false, false], 'the listed members must respond too')
        heal()
        await tables.settled()
        t.same(await tables.survey(2, 20), { 1: 20 })
        t.same(tables.losses, [])
      },
    ),
  )
}

t.test('an incomplete list delays a new store, but not a member that receives copies', (t) =>
  withTables({ nodes: 3, started: 0 }, async (tables, world) => {
    const source = registryOf(world, [0, 1], false)
    for (const at of [0, 1]) await tables.start(at, { seeds: [source] })
    await world.sleep(10_000)
    t.same(tables.hosts.map(isReady), [false, false])
    source.isComplete = true
    await world.until(() => tables.hosts.every(isReady), 4_000)
    source.isComplete = false
    const third = await tables.start(2, { seeds: [source] })
    await world.until(() => isReady(third), 4_000)
  }),
)

t.test('running members can open a new store during an outage of the registry', (t) =>
  withTables({ nodes: 3, started: 0 }, async (tables, world) => {
    const source = registryOf(world, [0, 1, 2])
    const clusters = await Promise.all([0, 1, 2].map((at) => world.join(at, { seeds: [source] })))
    await world.sleep(15_000)
    source.isComplete = false
    world.crash(2)
    await world.sleep(15_000)
    for (const at of [0, 1]) tables.open(at, clusters[at])
    await tables.fill(0, 5)
    t.same(await tables.survey(1, 5), { 1: 5 })
  }),
)

t.test("a user's source that keeps failing does not delay a new store", (t) =>
  withTables({ nodes: 2, started: 0 }, async (tables, world) => {
    const broken = { registry: 'consul', find: () => Promise.reject(new Error('down')) }
    for (const at of [0, 1]) await tables.start(at, { seeds: [broken, world.node(0).endpoint] })
    await tables.settled()
    t.same(tables.hosts.map(isReady), [true, true])
  }),
)

t.test('failing renewals cause one fault in each outage, and a problem while they last', (t) =>
  withTables({ nodes: 2, started: 0 }, async (tables, world) => {
    const source = registryOf(world, [0, 1])
    await tables.start(0, { seeds: [registryOf(world, [0, 1])] })
    const host = await tables.start(1, { seeds: [source] })
    await tables.settled()
    const error = new GyreError('SEEDS_UNREADABLE', 'down')
    for (const [failure, faults] of [
      [error, 1],
      [error, 1],
      [undefined, 1],
      [error, 2],
    ]) {
      source.failure = failure
      world.node(1).run(source.changed)
      await world.sleep(1_000)
      t.same(
        troublesOf(host).map(({ code }) => code),
        failure ? [error.code] : [],
      )
      t.same([tables.faults.length, isReady(host)], [faults, true])
    }
  }),
)

t.test('a member that starts during the leave of the last member waits for its hooks', (t) =>
  withTables({ nodes: 2, started: 0 }, async (_, world) => {
    const source = registryOf(world, [])
    source.announce = (endpoint) => {
      source.listed.push(endpoint)
      return () => (source.listed = source.listed.filter((one) => one !== endpoint))
    }
    const steps = []
    async function start(at) {
      const cluster = await world.join(at, { seeds: [source] })
      world.node(at).run(() => {
        const ring = cluster.ring('work', { slots: 1 })
        ring.on('acquire', () => steps.push(`load ${at}`))
        ring.finalize(() => query(6_000).then(() => void steps.push(`save ${at}`)))
      })
      return cluster
    }
    const first = await start(0)
    await world.sleep(5_000)
    void first.leave()
    await world.sleep(500)
    await start(1)
    await world.sleep(10_000)
    t.same(steps, ['load 0', 'save 0', 'load 1'])
    t.same(source.listed, [world.node(1).endpoint])
  }),
)

const keys = newKey()
for (const wrong of [{ keys: newKey() }, { cluster: 'other' }]) {
  t.test(`a wrong option ${Object.keys(wrong)} is logged at the first rejection`, (t) =>
    withTables({ nodes: 3, started: 0, checks: false }, async (tables, world) => {
      await tables.start(0, { keys, seeds: [] })
      const errors = []
      const logger = { info() {}, warn() {}, error: ({ code }) => errors.push(code) }
      const join = (at, listed) =>
        world.join(at, { keys, logger, seeds: [registryOf(world, listed)], ...wrong })
      let outcome
      join(1, [0, 1]).catch(({ code }) => (outcome = code))
      await world.sleep(1_000)
      t.same([errors[0], outcome], ['JOIN_REFUSED', undefined], 'the join keeps trying')
      await world.sleep(30_000)
      t.equal(outcome, 'JOIN_REFUSED')

      errors.length = 0
      await join(1, [1])
      await join(2, [0, 1, 2])
      await world.sleep(1_000)
      t.same(errors, ['JOIN_REFUSED'], 'also if a member with the same mistake accepts the join')
    }),
  )
}

t.test('a rejection is not reported if another key of the member is accepted', (t) =>
  withTables({ nodes: 2, started: 0 }, async (tables, world) => {
    await tables.start(0, { keys, seeds: [] })
    const errors = []
    const logger = { info() {}, warn() {}, error: ({ code }) => errors.push(code) }
    const cluster = await world.join(1, {
      keys: [newKey(), keys],
      logger,
      seeds: [registryOf(world, [0, 1])],
    })
    t.same([cluster.members.length, errors], [2, []])
  }),
)

const IPV6 = '[2001:db8::2]:7946'
for (const [title, listed, started, isRegistry, isNamed] of [
  ['all seeds use the other family', [IPV6], 1, false, true],
  ["only the member's own entry uses its family", [0, IPV6], 1, false, true],
  ['a registry has members of both families', [0, 1, IPV6], 2, true, true],
  ['a name has addresses of both families', [0, 1, IPV6], 1, false, false],
  ['the member has a peer', [0, IPV6], 2, false, false],
  ['the member is its only seed', [0], 1, true, false],
]) {
  t.test(`the address family is ${isNamed ? '' : 'not '}named if ${title}`, (t) =>
    withTables({ nodes: 2, started: 0 }, async (tables, world) => {
      const source = registryOf(world, listed)
      const seeds = [isRegistry ? source : { find: source.find }]
      for (let at = 0; at < started; at++) await tables.start(at, { seeds })
      await world.sleep(20_000)
      const troubles = troublesOf(tables.hosts[0])
      const cause = `the seed ${IPV6} uses the other address family`
      t.equal(
        troubles.some(({ code, message }) => code === 'NOT_REACHED' && message.includes(cause)),
        isNamed,
      )
      if (isNamed && started === 1)
        t.match(troubles.find(({ code }) => code === 'ALONE').help, cause)
    }),
  )
}
