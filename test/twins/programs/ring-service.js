import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { draw } from './draw.js'
import { decode, encode, range, sleep } from './helpers.js'
import { openSequences } from './sequences.js'

const PORT = 8080
const JOBS = 8
/** A crowd exceeds the 1,024 calls that a connection carries. */
const CROWD = 1_100
const CROWD_AFTER_MS = 6_000

/** A service without entities, which uses a plain ring, HTTP, broadcasts, shared state and a cache. */
export function ringService(gyre, program, world, recorder, hosts) {
  const { cacheOnRing, gracefulStop, httpOnRing, pathPart } = gyre
  const padding = 'x'.repeat(program.bytes)

  /** The writes that each slot's carried state should contain, on whichever member it is. */
  const written = new Map()

  function workerFor(work) {
    return async ({ slot, key = slot, signal }) => {
      recorder.add(`starts ${work}`)
      while (!signal.aborted) {
        await sleep(2_000)
        recorder.add(`done ${work}`)
        if (draw(String(key)) < program.failureRate) throw new Error('planned')
      }
    }
  }

  const workMsOf = (id) => (draw(`slow ${id}`) < 0.1 && program.slowWorkMs) || program.workMs

  function openRing(cluster, options, cache) {
    const slots = program.slotsPerHost
      ? 2 ** Math.floor(Math.log2(hosts)) * program.slotsPerHost
      : options.slots
    const ring = cluster.ring('plain', { ...options, slots })
    const counts = new Map()
    ring.handle('work', async ({ key, body, signal }) => {
      const [id] = decode(body)
      const slot = ring.slotOf(key)
      recorder.effect('forward', id)
      if (workMsOf(id) > 0) await sleep(workMsOf(id))
      if (cache && program.readsCache) await cache.get(id)
      if (program.usesSignals) signal.throwIfAborted()
      counts.set(slot, (counts.get(slot) ?? 0) + 1)
      written.set(slot, (written.get(slot) ?? 0) + 1)
      if (draw(id) < program.failureRate) throw new Error('planned')
    })
    if (program.longWorkMs) {
      ring.handle('long', async ({ signal }) => {
        await Promise.race([sleep(program.longWorkMs), once(signal, 'abort')])
      })
    }
    if (program.usesEach) ring.each(workerFor('each'))
    if (program.usesEachKey) ring.eachKey(workerFor('eachKey')).set(range(20).map(String))
    if (program.usesCarry) {
      ring.carry({
        release({ slot }) {
          const state = encode(counts.get(slot) ?? 0)
          return program.hookMs ? sleep(program.hookMs).then(() => state) : state
        },
        acquire({ slot }, state) {
          recorder.add('starts acquire')
          const count = state ? decode(state) : 0
          if (written.get(slot) > count)
            recorder.add('lost carried writes', written.get(slot) - count)
          for (const map of [counts, written]) map.set(slot, count)
        },
      })
    }
    return ring
  }

  /** Returns the function that stops the server and leaves the cluster. */
  function serveHttp(cluster, options) {
    async function app(request, response) {
      const body = await text(request).catch(() => undefined)
      if (body === undefined) return
      const [id] = JSON.parse(body)
      recorder.effect('post', id)
      if (workMsOf(id) > 0) await sleep(workMsOf(id))
      response.end(padding)
    }
    const tls = program.isEncrypted && program.tls
    const listener = httpOnRing(cluster.ring('web', options), { keyOf: pathPart(1), tls }, app)
    return gracefulStop(cluster, createServer(listener).listen(PORT))
  }

  async function post(key, body) {
    const signal = AbortSignal.timeout(30_000)
    const response = await fetch(`http://127.0.0.1:${PORT}/${key}`, {
      method: 'POST',
      body: program.isChunked ? ReadableStream.from([body.subarray(0, 5), body.subarray(5)]) : body,
      duplex: 'half',
      signal,
    })
    await response.text()
    if (!response.ok) throw new Error(`status ${response.status}`)
  }

  async function load() {
    recorder.add('starts load')
    await sleep(program.workMs)
    return padding
  }

  return {
    start(cluster, node, options) {
      function receive(work, bytes) {
        const [id, sentAt] = decode(bytes)
        recorder.finish(work, `${id}@${node.index}`, world.now - sentAt)
      }
      cluster.handle('news', ({ body }) => receive('broadcast', body))
      cluster.on('state', ({ key, value }) => key === 'news' && value && receive('state', value))
      const cache = program.usesCache && cacheOnRing(cluster.ring('cache', options), { load })
      const sequences = openSequences(cluster, program, world, recorder)
      const stop = program.usesHttp && serveHttp(cluster, options)
      return { cluster, cache, sequences, stop, ring: openRing(cluster, options, cache) }
    },

    /** Starts the long runs and the crowd, which join the load. */
    *background({ ring }) {
      const { longWorkMs = 0, isPolling, hasCrowd } = program
      const limits = { timeoutMs: 3 * longWorkMs }
      for (const at of range(longWorkMs && (isPolling ? 2 * ring.slots : 2 * JOBS))) {
        // Half of the jobs start during the event, so that a join must hold their slots.
        const afterMs = isPolling || at < JOBS ? 0 : longWorkMs / 2
        const key = `long ${isPolling ? at : at % JOBS}`
        yield ['long', at, afterMs, () => ring.forward('long', key, encode([]), limits)]
      }
      for (const at of range(hasCrowd ? CROWD : 0)) {
        const send = () => ring.forward('work', `long ${at % JOBS}`, encode([`crowd ${at}`]))
        yield ['crowd', at, longWorkMs + CROWD_AFTER_MS, send]
      }
    },

    publish: ({ sequences }, number) => sequences.publish(number),

    audit(_, members) {
      for (const receiver of members) {
        for (const { cluster, sequences } of members)
          receiver.sequences.audit(cluster.id, sequences)
      }
    },

    request({ cluster, ring, cache }, index) {
      const key = `k${Math.floor(draw(`key ${index}`) ** 3 * program.keys)}`
      const body = encode([`c${index}`, world.now, padding])
      if (program.usesState && index % 20 === 0) {
        cluster.state.set('news', encode([`c${index}`, world.now]))
      }
      if (program.usesBroadcasts && index % 5 === 1) {
        return ['publish', cluster.broadcast('news', body)]
      }
      if (cache && index % 5 === 2) return ['cache', cache.get(key)]
      if (program.usesHttp && index % 5 > 2) return ['post', post(key, body)]
      return ['forward', ring.forward('work', key, body)]
    },
  }
}
