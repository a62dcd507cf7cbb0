// A member that runs the services of bench/member-failures.js, and executes its parent's commands.
import { closeSync, openSync } from 'node:fs'
import { createServer } from 'node:http'
import { CURRENT_BUILD, loadBuild } from '../../../bench/entities/build.js'

const { services, carryOptions, build = CURRENT_BUILD, ...options } = JSON.parse(process.argv[2])
const gyre = await loadBuild(build, ['.', './entities', './http'])
const { joinCluster, Entity, entities, memoryStore, httpOnRing, pathPart } = gyre
const cluster = (await joinCluster(options)).on('fault', () => {})
const slots = 32
const body = 'x'.repeat(3_000)
const counts = new Map()
let acquisitions = 0
let invalidations = 0

const SERVICES = {
  ring() {
    const ring = cluster.ring('ring', { slots })
    ring.handle('echo', (request) => request.body, { idempotent: true })
    return { ring, call: (key) => ring.forward('echo', key, Buffer.from(body)).then(() => 'ok') }
  },
  http() {
    const ring = cluster.ring('http', { slots })
    const listener = httpOnRing(ring, { keyOf: pathPart(1) }, (_, response) => response.end(body))
    createServer(listener).listen(8080, '127.0.0.1')
    async function call(key) {
      const signal = AbortSignal.timeout(10_000)
      const response = await fetch(`http://127.0.0.1:8080/${key}`, { signal })
      return (await response.text()) === body ? 'ok' : response.status
    }
    return { ring, call }
  },
  memory() {
    class Counter extends Entity {
      state = 0
      add() {
        this.state++
        return 'ok'
      }
    }
    const type = entities(cluster, 'memory', Counter, { store: memoryStore(), ring: { slots } })
    return { ring: type.ring, call: (key) => type.get(key).add(body) }
  },
  /** Counts the calls for each slot, and moves the count with the slot. */
  carry() {
    const ring = cluster.ring('carry', { slots, ...carryOptions })
    ring.on('invalidate', () => invalidations++)
    ring.carry({
      release: ({ slot }) => Buffer.of(counts.get(slot)),
      acquire({ slot }, state) {
        acquisitions++
        counts.set(slot, state?.[0] ?? 0)
      },
    })
    ring.handle('add', ({ own: { slot } }) =>
      Buffer.of(counts.set(slot, counts.get(slot) + 1).get(slot)),
    )
    return { ring, call: async (key) => (await ring.forward('add', key, Buffer.of()))[0] }
  },
}
const opened = services.map((name) => SERVICES[name]())

const leaked = []
let leakTimer
function leak() {
  try {
    for (;;) leaked.push(openSync('/dev/null'))
  } catch {}
}

const COMMANDS = {
  /** Returns a key that this member owns for each service. */
  ownKeys() {
    const keys = Array.from({ length: 1_000 }, (_, index) => `key-${index}`)
    return opened.map(({ ring }) => keys.find((key) => ring.owns(key)))
  },
  callAll: (keys) =>
    Promise.all(opened.map(({ call }, at) => call(keys[at]).catch((error) => error.code))),
  status() {
    const { troubles, members } = cluster.status()
    return {
      alive: members.filter(({ state }) => state === 'alive').length,
      owned: opened.reduce((sum, { ring }) => sum + ring.owned.length, 0),
      problems: troubles.map(({ code, message }) => `${code} ${message}`).join('\n'),
      acquisitions,
      invalidations,
    }
  },
  /** Returns the count of each owned slot of the first service, which must be `carry`. */
  counts: () => Object.fromEntries(opened[0].ring.owned.map((slot) => [slot, counts.get(slot)])),
  setCounts(count) {
    for (const slot of opened[0].ring.owned) counts.set(slot, count)
  },
  /** Takes every file descriptor, including those that become free later. */
  startLeak() {
    leak()
    leakTimer = setInterval(leak, 5)
  },
  stopLeak() {
    clearInterval(leakTimer)
    for (const descriptor of leaked.splice(0)) closeSync(descriptor)
  },
}
process.on('message', async ({ id, command, argument }) => {
  process.send({ id, result: await COMMANDS[command](argument) })
})
process.on('disconnect', () => process.exit())
process.send({})
