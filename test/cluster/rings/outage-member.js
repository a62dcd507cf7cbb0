// One process of a service that records each write in carried state and in a live object, which only `close` saves.
// The parent starts it with `node outage-member.js BIND SEED FOLDER`.
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { joinCluster } from 'gyre'
import { objectsOnRing } from 'gyre/objects'
import { report, serveCommands } from '../../support/serve-commands.js'

const KEYS = Array.from({ length: 64 }, (_, index) => `k${index}`)
const [bind, seed, folder] = process.argv.slice(2)
const keys = Buffer.alloc(32, 7).toString('base64')
const cluster = await joinCluster({ id: bind, bind, seeds: [seed], keys })
cluster.on('fault', ({ code, message }) => code === 'STATE_LOST' && report({ loss: message }))

const rings = {
  carry: cluster.ring('carry', { slots: 32 }),
  objects: cluster.ring('objects', { slots: 32 }),
}
const states = new Map()
rings.carry.carry({
  release: ({ slot }) => Buffer.from(JSON.stringify(states.get(slot))),
  acquire: ({ slot }, state) => states.set(slot, state ? JSON.parse(String(state)) : []),
})
const fileOf = (key) => `${folder}/${key}`
const objects = objectsOnRing(rings.objects, {
  open: (key) => (existsSync(fileOf(key)) ? JSON.parse(readFileSync(fileOf(key), 'utf8')) : []),
  close: (ids, reason, { key }) =>
    reason === 'lost' || writeFileSync(fileOf(key), JSON.stringify(ids)),
})
const routes = { carry: rings.carry.route('add'), objects: rings.objects.route('add') }
routes.carry.handle(({ own, body }) => void states.get(own.slot).push(body))
routes.objects.handle(({ key, body }) => objects.use(key, (ids) => void ids.push(body)))

let [timer, sent] = [undefined, 0]
const inFlight = new Set()
function send() {
  const key = KEYS[sent++ % KEYS.length]
  for (const [kind, route] of Object.entries(routes)) {
    const id = randomUUID()
    // The requests for the other side's slots fail during an outage.
    const call = route.forward(key, id).then(
      () => report({ kind, id }),
      () => {},
    )
    inFlight.add(call)
    void call.then(() => inFlight.delete(call))
  }
}

const commands = {
  start: () => void (timer = setInterval(send, 100)),
  stop: () => (clearInterval(timer), Promise.all(inFlight)),
  isSettled: (members) =>
    cluster.members.length === members &&
    Object.values(rings).every(({ status }) => status.settled && status.shares.length === members),
  async ids() {
    const owned = KEYS.filter((key) => rings.objects.owns(key))
    const lists = await Promise.all(owned.map((key) => objects.use(key, (ids) => ids)))
    return [...lists, ...rings.carry.owned.map((slot) => states.get(slot))].flat()
  },
}
serveCommands((command, args) => commands[command](...args))
