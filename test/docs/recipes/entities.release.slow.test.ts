import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { WebSocket } from 'ws'
import { ALL, assertUnique, eventually, NODES } from '../../sim/services/service-run.js'
import { connect } from '../../sim/services/socket-services.js'
import { definitionsOf, printed } from '../blocks.js'
import { sqlWith } from '../entity-queries.js'
import { testRecipe } from './aimed-faults.js'
import { assertOnce, call, insist, type Recipe } from './recipe-run.js'

// Several recipes share each service, because starting the processes is a large part of a run's cost.

/** Registers the printed types on PostgreSQL, and collects them in `types`. Small rings simulate faster. */
const ENTITIES = `import { entities as register, queue as registerQueue } from 'gyre/entities'
  import { postgresStore } from 'gyre/postgres'
  import { openPool } from './member.js'
  export { Entity, EntityLog, EntityTask } from 'gyre/entities'
  export const [types, pool] = [{}, await openPool()]
  export const store = postgresStore({ pool })
  export function entities(cluster, name, type, options) {
    return (types[name] = register(cluster, name, type, { store, ...options, ring: { slots: 8, ...options?.ring } }))
  }
  export function queue(cluster, name, handler, options) {
    return (types[name] = registerQueue(cluster, name, handler, { ...options, ring: { slots: 8, ...options.ring } }))
  }`

function moduleOf(guide: string, mark: string): string {
  const code = definitionsOf(printed(`docs/guides/${guide}.md`, mark))
    .replace('gyre/entities', './entities.js')
    .replaceAll(/, memoryStore|const store = memoryStore\(\)/g, '')
  return `import { cluster } from './member.js'
    import { store } from './entities.js'
    const receiver = 'http://hooks.test/'
    ${code}`
}

function serviceOf(modules: Record<string, string>, code: string) {
  const imports = Object.keys(modules).map((name) => `import './${name}'`)
  const main = `import { cluster, serve } from './member.js'
    import { entities, pool, types } from './entities.js'
    ${imports.join('\n')}
    const stateOf = async (type, key) => (await types[type].inspect(key)).state
    ${code}`
  const files = { ...modules, 'entities.js': ENTITIES, 'main.js': main }
  return { files, needsPostgres: true, intervalMs: 1_000, options: { durationMs: 40_000 } }
}

const state: Recipe = {
  ...serviceOf(
    {
      'cart.ts': moduleOf('entities', 'the cart is full'),
      'account.js': moduleOf('entities', 'insufficient funds'),
      'reminders.js': moduleOf('entities', 'class Reminders'),
      'room.ts': moduleOf('logs', 'class Room'),
      'delete.js': moduleOf('entity-queries', 'deleteCustomer'),
    },
    `import { deleteCustomer } from './delete.js'
    serve({
      stateOf,
      write: (n, dueAt) => Promise.all([
        types.rooms.get('tea').say('ann', n),
        types.carts.get('ann').add(n),
        types.accounts.get('ann').transfer('bob', 1),
        types.reminders.get('ann').schedule(n, Number(dueAt)),
      ]),
      page: (before) => types.rooms.get('tea').page(before && Number(before)),
      async forget(n) {
        await types.carts.get(n + '/cart').add('tea')
        await deleteCustomer([types.carts], n)
        return types.carts.get(n + '/cart').list()
      },
    })`,
  ),
  async clients(world) {
    const positions = new Map()
    let attempts = 0
    const read = (path) => insist(world, 0, path)
    return {
      async act(n) {
        if (n % 4 === 3) {
          const items = await call(n, `forget/${n}`)
          assert.ok(!items?.length, 'a cart of a deleted customer remains')
          return items !== undefined
        }
        attempts++
        // The test chooses the time of the reminder, because a node's clock can be minutes ahead.
        const results = await call(n, `write/${n}/${Date.now() + 2_000}`)
        if (results) positions.set(`${n}`, results[0])
        return results !== undefined
      },
      verify: () =>
        eventually(world, async () => {
          const ids = [...positions.keys()]
          assertOnce((await read('stateOf/carts/ann')).items, ids, 'the cart')
          assertOnce((await read('stateOf/reminders/ann')).log, ids, 'the list of reminders')
          const newest = await read('page')
          const log = [...(await read(`page/${newest[0].position}`)), ...newest].map(
            ({ value }) => value.text,
          )
          assertUnique(log, 'the log has duplicates')
          for (const [id, position] of positions) assert.equal(log[position], id)
          const withdrawn = 100 - (await read('stateOf/accounts/ann')).balance
          assert.equal((await read('stateOf/accounts/bob')).balance, 100 + withdrawn)
          assert.ok(
            withdrawn >= ids.length && withdrawn <= attempts,
            'a transfer was lost or repeated',
          )
        }),
    }
  },
}

const queues: Recipe = {
  ...serviceOf(
    {
      'post.js': moduleOf('queues', 'function post'),
      'deliveries.js': moduleOf('queues', "'deliveries'"),
      'outbox.js': moduleOf('entity-queries', 'relayOutbox'),
    },
    `import { relayOutbox } from './outbox.js'
    relayOutbox(cluster, pool, types.deliveries)
    serve({ ordered: (n) => types.deliveries.get('ordered', { callId: n }).add('ordered/' + n) })`,
  ),
  async clients(world, sql) {
    await sql(sqlWith('create table job_outbox'))
    /** The body of each job that has arrived, by its id. */
    const received = new Map<string, string>()
    const [accepted, predecessors] = [[], new Map<string, string[]>()]
    createServer(async (request, response) => {
      const body = await text(request).catch(() => undefined)
      if (body !== undefined) received.set(request.headers['webhook-id'], body)
      setTimeout(() => response.end(), 200)
    }).listen(80, 'hooks.test')
    return {
      async act(n) {
        if (n % 2 === 1) {
          await sql(`insert into job_outbox (tenant, body) values ('acme', 'outbox/${n}')`)
          return accepted.push(`outbox/${n}`) > 0
        }
        predecessors.set(
          `ordered/${n}`,
          accepted.filter((body) => body.startsWith('ordered')),
        )
        // Every request is repeated, as after a lost response.
        const first = await call(n, `ordered/${n}`)
        await insist(world, n + 1, `ordered/${n}`)
        accepted.push(`ordered/${n}`)
        return first !== undefined
      },
      async verify() {
        const isPending = async () => {
          return received.size < accepted.length || (await sql('table job_outbox')).length > 0
        }
        // The outbox retries after a minute, and a job can then wait for another 75 s.
        while ((await isPending()) && world.now < 240_000) await world.sleep(1_000)
        await world.sleep(3_000)
        const bodies = [...received.values()]
        assertOnce(bodies, accepted, 'the receiver')
        for (const [body, earlier] of predecessors) {
          const isInOrder = earlier.every((one) => bodies.indexOf(one) < bodies.indexOf(body))
          assert.ok(isInOrder, `${body} has overtaken an earlier job`)
        }
      },
    }
  },
}

/** The guide asks its reader to replace the model. This one is slow enough for faults to interrupt it. */
const SLOW_MODEL = `for (const digit of '0123456789') yield new Promise((resolve) => setTimeout(resolve, 300, digit))`

const sockets: Recipe = {
  ...serviceOf(
    {
      'lobby.js': moduleOf('entity-sockets', 'class Lobby'),
      'assistant.js': moduleOf('tasks', 'class Assistant').replace(/yield\* .*/, SLOW_MODEL),
    },
    `import { entitySockets } from 'gyre/entity-sockets'
    import { pathPart } from 'gyre/http'
    const upgrades = {
      lobbies: entitySockets(types.lobbies, { keyOf: () => 'hall', authorize: pathPart(2) }),
      assistants: entitySockets(types.assistants, { keyOf: pathPart(2), authorize: () => true }),
    }
    serve({ stateOf }).on('upgrade', (request, ...rest) => upgrades[pathPart(1)(request)](request, ...rest))`,
  ),
  intervalMs: 2_000,
  clients(world) {
    const residents = ALL.map((node) => connect(node, `/lobbies/${node}`))
    const askers = ALL.map((node) => connect(node, `/assistants/${node}`))
    const visits = []
    /** Connects for a second. Such a client of the assistant depends on the replay. */
    async function visit(n, path) {
      const socket = new WebSocket(`ws://node-${n % NODES}:3000${path}`).on('error', () => {})
      const received = []
      socket.on('message', (data) => received.push(JSON.parse(data)))
      await world.sleep(1_000)
      socket.terminate()
      return { received }
    }
    return {
      async act(n) {
        // Only a client that sends can notice a crashed host.
        const [asker, resident] = [askers, residents].map((all) => all[n % NODES].at(-1))
        if (resident.socket.readyState === WebSocket.OPEN) resident.socket.ping()
        if (asker.socket.readyState === WebSocket.OPEN) asker.socket.send('Why?')
        const before = asker.received.length
        await visit(n, `/lobbies/guest-${n}`)
        visits.push(await visit(n + 1, `/assistants/${n % NODES}`))
        await world.sleep(1_500)
        return asker.received.slice(before).some(({ answer }) => answer === '0123456789')
      },
      async verify() {
        for (const { received } of [...askers.flat(), ...visits]) {
          const text = received
            .map(({ attempt, token = '' }) => (attempt === undefined ? token : '|'))
            .join('')
          assert.ok(
            text.split('|').every((part) => '0123456789'.startsWith(part)),
            `a client has received ${text}`,
          )
        }
        await world.sleep(20_000)
        const { users } = await insist(world, 0, 'stateOf/lobbies/hall')
        assert.equal(`${users.map(({ name }) => name).toSorted()}`, `${ALL}`)
      },
    }
  },
}

const SERVICES = {
  'calls, transfers, appends, deletions and schedules are neither lost nor repeated': state,
  'every job is queued once, and is delivered in the order of its queue': queues,
  'streamed output has no gaps, and a lobby lists only its connected users': sockets,
}

for (const [title, recipe] of Object.entries(SERVICES)) {
  testRecipe(t, title, 'skip locked', recipe)
}
