// The service that every pod runs, and the ground truth against which the benchmark judges it. Each slot has
// a worker, and carries a list of the numbered writes that it has handled.

const REQUEST_TIMEOUT_MS = 20_000
const MEAN_REQUEST_INTERVAL_MS = 1_000
const MIN_STATE_BYTES = 100
const KEYS = 100_000

const encode = (writes) => Buffer.from(JSON.stringify([...writes]).padEnd(MIN_STATE_BYTES))
const decode = (bytes) => new Set(bytes && JSON.parse(Buffer.from(bytes).toString()))

/** What really happens to one slot of one ring, regardless of what the members believe. */
class SlotRecord {
  /** The pods on which the slot's worker is running. */
  owners = new Set()
  /** The slot's state on each pod that holds it. */
  states = new Map()
  /** The writes that the slot's state must contain. */
  expected = new Set()
  vacantSince = 0

  get owner() {
    return this.owners.size === 1 ? [...this.owners][0] : undefined
  }
}

export class Service {
  /** The requests in flight, each with its pod. */
  requests = new Set()
  lastWrite = 0
  /** The writes that were held by a pod when it crashed. Carried state has no backup. */
  crashedWrites = new Set()

  constructor(world, { rings, slots }) {
    this.world = world
    const createRing = () => Array.from({ length: slots }, () => new SlotRecord())
    this.rings = Array.from({ length: rings }, createRing)
    this.records = this.rings.flat()
    this.resetCounts()
  }

  resetCounts() {
    const lastMoveAt = this.world.now
    this.counts = { requests: 0, failed: 0, slowestMs: 0, moves: 0, vacantMs: 0, lastMoveAt }
  }

  open(pod) {
    pod.routes = this.rings.map((records, at) => this.openRing(pod, `jobs-${at}`, records))
  }

  openRing(pod, name, records) {
    const ring = pod.cluster.ring(name, { slots: records.length })
    ring.carry({
      acquire: ({ slot }, bytes) => void records[slot].states.set(pod, decode(bytes)),
      release({ slot }) {
        const { states } = records[slot]
        const writes = states.get(pod)
        states.delete(pod)
        return writes && encode(writes)
      },
      // Without this hook, the slots of a lost zone would wait for `hangMs`, in case their state returns.
      invalidate: ({ slot }) => records[slot].states.get(pod)?.clear(),
    })
    ring.each(({ slot, signal }) => {
      this.workerStarted(pod, records[slot])
      signal.addEventListener('abort', () => this.workerStopped(pod, records[slot]))
      return new Promise((resolve) => signal.addEventListener('abort', resolve))
    })
    const route = ring.route('write')
    const write = ({ own: { slot }, body }) => {
      records[slot].states.get(pod).add(body)
      return slot
    }
    route.handle(write, { idempotent: true })
    return route
  }

  workerStarted(pod, record) {
    const { counts, world } = this
    if (record.owners.size === 0)
      counts.vacantMs = Math.max(counts.vacantMs, world.now - record.vacantSince)
    record.owners.add(pod)
    counts.moves++
    counts.lastMoveAt = world.now
  }

  workerStopped(pod, record) {
    if (record.owners.delete(pod)) record.vacantSince = this.world.now
  }

  /** Sends requests for as long as the pod is ready, without waiting for their responses. */
  serve(pod) {
    if (pod.phase !== 'ready') return
    const request = { pod }
    this.requests.add(request)
    request.finished = this.write(pod).finally(() => this.requests.delete(request))
    setTimeout(() => this.serve(pod), MEAN_REQUEST_INTERVAL_MS * (0.5 + Math.random()))
  }

  async write({ routes }) {
    const startedAt = this.world.now
    const ring = Math.floor(Math.random() * routes.length)
    const key = `key-${Math.floor(Math.random() * KEYS)}`
    const number = ++this.lastWrite
    try {
      const slot = await routes[ring].forward(key, number, { timeoutMs: REQUEST_TIMEOUT_MS })
      this.rings[ring][slot].expected.add(number)
    } catch {
      this.counts.failed++
    }
    this.counts.requests++
    this.counts.slowestMs = Math.max(this.counts.slowestMs, this.world.now - startedAt)
  }

  requestsOf(pod) {
    return [...this.requests].filter((request) => request.pod === pod)
  }

  drain(pod) {
    return Promise.all(this.requestsOf(pod).map(({ finished }) => finished))
  }

  exited(pod) {
    const hasCrashed = pod.phase === 'crashed'
    for (const request of this.requestsOf(pod)) {
      this.requests.delete(request)
      if (hasCrashed) continue
      this.counts.requests++
      this.counts.failed++
    }
    for (const record of this.records) {
      this.workerStopped(pod, record)
      if (hasCrashed) record.states.get(pod)?.forEach((number) => this.crashedWrites.add(number))
      record.states.delete(pod)
    }
    pod.routes = undefined
  }

  get hasOneOwnerPerSlot() {
    return this.records.every(({ owners }) => owners.size === 1)
  }

  /**
   * Returns the number of slots whose owner lacks an acknowledged write that no crash explains. Every
   * slot then receives a write, so that the next audit also notices the loss of a slot without requests.
   */
  audit() {
    let lost = 0
    for (const record of this.records) {
      const writes = record.states.get(record.owner) ?? new Set()
      const isLost = (number) => !writes.has(number) && !this.crashedWrites.has(number)
      if ([...record.expected].some(isLost)) lost++
      record.expected = new Set(writes.add(++this.lastWrite))
    }
    return lost
  }
}
