import t from 'tap'
import { cacheOnRing } from '../../../lib/cache/index.js'
import { json } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'

const VALUES = {
  set: [{ rows: [new Set(['bob'])] }, '.rows[0] is an instance of Set'],
  map: [new Map(), ' is an instance of Map'],
  date: [{ expiresAt: new Date(0) }, '.expiresAt is an instance of Date'],
  nan: [{ mean: NaN }, '.mean is NaN'],
}
const REMEDY =
  ', which JSON cannot represent; use plain data, or pass a codec, such as json() to accept the conversions of JSON'

/** Runs a test with two members, whose route, topic and cache return the value that they are given by name. */
function withServices(test) {
  return simulate({ nodes: 2 }, async (world) => {
    const counts = { runs: 0, faults: 0 }
    const give = (name) => (counts.runs++, VALUES[name]?.[0] ?? name)
    const members = (await world.joinAll()).map((cluster) => {
      cluster.on('fault', () => counts.faults++)
      const ring = cluster.ring('values')
      const [route, topic] = [ring.route('give'), cluster.topic('give')]
      route.handle(({ body }) => give(body), { idempotent: true })
      topic.handle(({ body }) => give(body))
      return {
        cluster,
        ring,
        route,
        topic,
        cache: cacheOnRing(ring, { load: async (key) => give(key) }),
      }
    })
    await world.sleep(5_000)
    await test({ world, members, counts })
  })
}

t.test('a value that JSON would change is rejected before anything is sent', (t) =>
  withServices(async ({ world, members: [{ cluster, route, topic }], counts }) => {
    for (const [value, problem] of Object.values(VALUES)) {
      const errorAt = (root) => ({ code: 'BAD_VALUE', message: `${root}${problem}${REMEDY}` })
      const ofTopic = errorAt('topic "give": body')
      await t.rejects(route.forward('a', value), errorAt('route "give": body'))
      await t.rejects(topic.request('node-1', value), ofTopic)
      await t.rejects(topic.send('node-1', value), ofTopic)
      await t.rejects(topic.query(value).next(), ofTopic)
      await t.rejects(async () => topic.broadcast(value), ofTopic)
      await t.rejects(async () => topic.orderedSender('node-1').send(value), ofTopic)
      t.throws(() => cluster.state.entry('a').set(value), errorAt('shared state "a": value'))
    }
    await world.sleep(1_000)
    t.same([counts.runs, cluster.state.get('a')], [0, undefined])
  }),
)

t.test('a rejected result reports that its handler has run, and is not retried', (t) =>
  withServices(async ({ members, counts }) => {
    for (const { route, topic, cache } of members) {
      for (const [name, [, problem]] of Object.entries(VALUES)) {
        for (const [source, call] of [
          ['handler of route "give"', () => route.forward('a', name)],
          ['handler of topic "give"', () => topic.request('node-1', name)],
          ['load of cache "cache"', () => cache.get(name)],
        ]) {
          Object.assign(counts, { runs: 0, faults: 0 })
          const message = `the ${source} has run, but result${problem}${REMEDY}`
          const error = await call().catch((thrown) => thrown)
          t.match(error, { code: 'HANDLER_FAILED', message, cause: { code: 'BAD_VALUE' } })
          t.same(counts, { runs: 1, faults: 1 })
        }
      }
    }
  }),
)

t.test('the handler of a one-way message may return any value', (t) =>
  withServices(async ({ world, members: [{ topic }], counts }) => {
    const sender = topic.orderedSender('node-1')
    await Promise.all([topic.send('node-1', 'map'), topic.broadcast('map'), sender.send('map')])
    await sender.flush()
    await world.sleep(1_000)
    t.same(counts, { runs: 4, faults: 0 })
  }),
)

t.test('plain data arrives unchanged', (t) =>
  withServices(async ({ members }) => {
    const value = { zero: -0, text: '\ud800é', list: [null, 1.5, { deep: true }] }
    for (const { route } of members) t.strictSame(await route.forward('a', value), value)
    t.ok(Object.is(await members[0].topic.request('node-1', -0), -0))
  }),
)

t.test('json() accepts the conversions of JSON, and the default codec reads its data', (t) =>
  withServices(async ({ members: [{ cluster, ring }] }) => {
    const converted = { expiresAt: '1970-01-01T00:00:00.000Z' }
    t.same(await ring.route('give', json()).forward('a', VALUES.date[0]), converted)
    cluster.state.entry('a', json()).set(VALUES.date[0])
    t.same(cluster.state.entry('a').get(), converted)
  }),
)
