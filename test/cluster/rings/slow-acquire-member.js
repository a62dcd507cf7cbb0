// One process of a service that counts requests in memory. Its `acquire` hook takes 700 ms. The
// parent starts it with `node slow-acquire-member.js ID BIND SEEDS SLOTS`, and controls it through
// IPC messages.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'

const ACQUIRE_MS = 700
const REQUEST_TIMEOUT_MS = 30_000
const REQUEST_INTERVAL_MS = 20

const [id, bind, seeds, slots] = process.argv.slice(2)
const cluster = await joinCluster({ id, bind, seeds: seeds.split(','), minMembers: 3 })
const problems = []
cluster.on('fault', ({ code, message }) => void problems.push(`${id}: ${code} ${message}`))

const ring = cluster.ring('counters', { slots: Number(slots) })
const states = new Map()
ring.carry({
  release: ({ slot }) => {
    const state = JSON.stringify(states.get(slot))
    states.delete(slot)
    return Buffer.from(state)
  },
  acquire: async ({ slot }, state) => {
    await sleep(ACQUIRE_MS)
    // A slot that is acquired without its state gets a new random `origin` id. The test can
    // therefore detect lost state even if no request uses the slot.
    states.set(slot, state ? JSON.parse(String(state)) : { origin: randomUUID(), count: 0 })
  },
})
ring.handle('add', ({ own }) => void states.get(own.slot).count++)

let acknowledged = 0
let timer
const inFlight = new Set()
function request() {
  const options = { timeoutMs: REQUEST_TIMEOUT_MS }
  const call = ring.forward('add', randomUUID(), new Uint8Array(), options).then(
    () => acknowledged++,
    ({ code, message }) => problems.push(`${id}: a request failed with ${code}: ${message}`),
  )
  inFlight.add(call)
  void call.then(() => inFlight.delete(call))
}

const commands = {
  // Lets the test discard problems from startup. On a busy machine, members that open the ring at
  // the same time may initially claim the same slots.
  forgetProblems: () => problems.splice(0),
  start: () => void (timer = setInterval(request, REQUEST_INTERVAL_MS)),
  stop: () => {
    clearInterval(timer)
    return Promise.all(inFlight)
  },
  // A readiness probe does not wait for the acquire hooks.
  ready: async () => {
    while (ring.owned.length === 0) await sleep(50)
    await ring.settled({ timeoutMs: 120_000 })
  },
  settle: async () => {
    await ring.settled({ timeoutMs: 120_000 })
    while (ring.owned.some((slot) => !states.has(slot))) await sleep(50)
  },
  leave: () => cluster.leave(),
}
process.on('message', async (command) => {
  await commands[command]()
  const owned = ring.owned.filter((slot) => states.has(slot))
  const entries = owned.map((slot) => [slot, states.get(slot)])
  process.send({ problems, acknowledged, states: Object.fromEntries(entries) })
})
process.send('ready')
