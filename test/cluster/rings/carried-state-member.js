// One process of a service that keeps the ids of its requests in carried state, and that sends requests
// while it runs. The parent starts it with `node carried-state-member.js BIND SEED GENERATION`.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { report, serveCommands } from '../../support/serve-commands.js'

const [bind, seed, generation] = process.argv.slice(2)
const cluster = await joinCluster({ bind, seeds: [seed] })
cluster.on('fault', ({ code, message }) => report({ problem: `${code}: ${message}` }))

const options = generation === '0' ? {} : { generation: Number(generation), placement: 'vnodes' }
const ring = cluster.ring('notes', { slots: 32, ...options })
const states = new Map()
ring.carry({
  release({ slot }) {
    const state = Buffer.from(JSON.stringify(states.get(slot)))
    states.delete(slot)
    return state
  },
  acquire: ({ slot }, state) => states.set(slot, state ? JSON.parse(String(state)) : []),
})
const add = ring.route('add')
add.handle(({ own, key }) => void states.get(own.slot).push(key))

const stop = new AbortController()
const sending = (async () => {
  while (!stop.signal.aborted) {
    const id = randomUUID()
    await add.forward(id, undefined, { timeoutMs: 60_000 }).then(
      () => report({ acknowledged: id }),
      ({ code, message }) => report({ problem: `a request failed with ${code}: ${message}` }),
    )
    await sleep(10)
  }
})()

const commands = {
  stopSending: () => (stop.abort(), sending),
  leave: () => cluster.leave(),
  view: () => ({
    isSettled: ring.status.settled && ring.owned.every((slot) => states.has(slot)),
    members: ring.status.shares.length,
    generation: ring.status.generation,
    ids: [...states.values()].flat(),
  }),
}
serveCommands((command) => commands[command]())
