import { range } from '../helpers.js'
import { SlotOwners } from './slot-owners.js'

/** Enough entities that nearly every pair of pods stores one. */
const ENTITIES = 200

/** An entity type whose entities list the ids of their writes, in the memory store or in a database. */
export function entityType(run, name, options) {
  const { gyre } = run
  const owners = new SlotOwners(run, name, options.slots)
  const acknowledged = new Map(range(ENTITIES).map((index) => [`k${index}`, []]))
  const keys = [...acknowledged.keys()]

  class Journal extends gyre.Entity {
    state = []
    add(id) {
      return this.state.push(id)
    }
    read() {
      return this.state
    }
  }

  function open(pod) {
    const store = options.store === 'database' ? pod.node.store.entities : gyre.memoryStore()
    const ring = store ? run.ringOptions(pod, options) : { slots: options.slots }
    pod.local[name] = gyre.entities(pod.cluster, name, Journal, { store, ring })
    owners.follow(pod, pod.local[name].ring)
  }

  async function send(pod, id, key = run.dice.pick(keys)) {
    try {
      if (await pod.call(() => pod.local[name].get(key).add(id))) acknowledged.get(key).push(id)
    } catch (error) {
      if (!pod.hasFailed) throw error
    }
  }

  const forEachKey = (kind, call) =>
    Promise.all(keys.map((key) => run.request(kind, (pod, id) => call(pod, id, key))))

  async function audit(pod, _id, key) {
    const stored = await pod.call(() => pod.local[name].get(key).read())
    const missing = acknowledged.get(key).filter((id) => !stored.includes(id))
    if (missing.length > 0) run.fail('state lost', `"${key}" of ${name} lacks ${missing}`)
    if (new Set(stored).size < stored.length) run.fail('committed twice', `"${key}" of ${name}`)
  }

  return {
    owners,
    open,
    send,
    fill: () => forEachKey('request', send),
    exited: (pod) => owners.exited(pod),
    verify: () => forEachKey('audit', audit),
  }
}
