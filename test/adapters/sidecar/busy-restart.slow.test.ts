import { createServer } from 'node:http'
import t from 'tap'
import { Sidecar, pathPart } from '../../../lib/adapters/sidecar/index.js'
import { simulate } from '../../../sim/index.js'
import { keysOf } from '../../cluster/rings/requests.js'
import { failuresDuring, query } from '../../cluster/rings/slow-code.js'

const KEYS = Buffer.alloc(32, 7).toString('base64')

/** Starts a sidecar and its service, whose requests take 8 s, except for the endless stream `/`. */
async function start(world, index, extra = {}) {
  const cluster = await world.join(index, {
    keys: KEYS,
    seeds: [0, 1, 2].map((at) => world.node(at).endpoint),
  })
  const sidecar = await world.node(index).run(() => {
    createServer(({ url }, response) => {
      if (url === '/')
        response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders()
      else void query(8_000).then(() => response.end())
    }).listen(3_000)
    const settings = { url: 'http://127.0.0.1:3000', listen: '0.0.0.0:80', keyOf: pathPart(1) }
    return Sidecar.start({ cluster }, {
      ...settings,
      ring: 'web',
      slots: 16,
      weight: 1,
      ...extra,
    } as never)
  })
  /** Stops as the agent does, and resolves with the duration. */
  return async () => {
    const startedAt = world.now
    await world.node(index).run(() => cluster.leave().then(() => sidecar.close()))
    world.kill(index)
    return world.now - startedAt
  }
}

t.test('a rolling restart of sidecars fails no request of 8 s', (t) =>
  simulate({ nodes: 4, seed: 1, limitMs: 1e6 }, async (world) => {
    const stops = []
    for (const index of [0, 1, 2]) stops.push(await start(world, index))
    await world.sleep(10_000)
    const serving = [0, 1, 2]
    const restartAll = async () => {
      for (const [index, stop] of stops.entries()) {
        await world.sleep(9_000)
        serving.shift()
        await world.sleep(100)
        t.ok((await stop()) < 30_000)
        await world.sleep(1_500)
        await start(world, index)
        serving.push(index)
      }
    }
    const post = async (count) => {
      const url = `http://node-${serving[count % serving.length]}/${count % 23}`
      const { status } = await world.node(3).run(() => fetch(url, { method: 'POST' }))
      if (status !== 200) throw Object.assign(new Error(), { code: status })
    }
    t.same(await failuresDuring(restartAll(), 250, post), [])
  }),
)

t.test('an event stream without a key prolongs the stop of a sidecar by only 5 s', (t) =>
  simulate({ nodes: 4, seed: 1 }, async (world) => {
    const stop = await start(world, 0)
    const { body } = await world.node(3).run(() => fetch('http://node-0/'))
    const read = body.pipeTo(new WritableStream()).catch(() => 'aborted')
    t.ok((await stop()) < 7_000)
    t.equal(await read, 'aborted')
  }),
)

t.test('after a crash, a sidecar repeats only safe methods and those in idempotent', (t) =>
  simulate({ nodes: 3, seed: 1 }, async (world) => {
    for (const index of [0, 1, 2]) await start(world, index, { idempotent: ['DELETE'] })
    await world.sleep(10_000)
    const [key] = keysOf(world.node(0).cluster.ring('web'), 'node-1', 1)
    const sent = ['GET', 'DELETE', 'PUT', 'POST'].map(async (method) => {
      return (await fetch(`http://node-0/${key}`, { method })).status
    })
    await world.sleep(500)
    world.kill(1)
    t.same(await Promise.all(sent), [200, 200, 502, 502])
  }),
)
