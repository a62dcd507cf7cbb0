// Runs a service through one fault in the simulator, on any build, and reports what its users get.

const range = (length) => Array.from({ length }, (_, index) => index)
const KEYS = 59
const hasYielded = (member) => member?.rings.some(({ hanging }) => hanging) === true

/** The faults. Their durations are seconds in the `lan` profile, and are four times as long in `wan`. */
function faultsOf({ DROP, PASS }, world, { nodes, bad, second }, members, ends) {
  const good = range(nodes).filter((index) => index !== bad)
  let isOver = false
  ends.push(() => (isOver = true))
  const drop = (percent, isHit) => {
    const judge = (packet) => (isHit(packet) && packet.draw(77) < percent / 100 ? DROP : PASS)
    ends.push(world.rule({ judge }))
  }
  async function repeat(down, up, begin) {
    const end = begin(down * second)
    await world.sleep(down * second)
    end?.()
    await world.sleep(up * second)
    if (!isOver) await repeat(down, up, begin)
  }
  const pause = (indexOf, down, up) => repeat(down, up, (ms) => void world.stall(indexOf(), ms))
  const hotOwner = () =>
    Math.max(
      0,
      members.findIndex(({ ring }) => ring.owns('hot')),
    )
  return {
    crash: () => world.crash(bad),
    output: (percent) => drop(percent, ({ source }) => source === bad),
    input: (percent) => drop(percent, ({ target }) => target === bad),
    twoOutputs: (percent) =>
      drop(percent, ({ source }) => source === bad || source === good.at(-1)),
    uniform: (percent) => drop(percent, () => true),
    mtu: (bytes) =>
      drop(100, ({ source, target, length }) => length > bytes && [source, target].includes(bad)),
    leaseStore() {
      members[bad].leases.isLost = true
      ends.push(() => (members[bad].leases.isLost = false))
    },
    flap: (down, up) => repeat(down, up, () => world.partition([good, [bad]])),
    deaf: (down, up) => repeat(down, up, () => world.cut(good, [bad])),
    pause: (down, up) => pause(() => bad, down, up),
    hotKey: (down, up) => pause(hotOwner, down, up),
    async allPause(down, up) {
      for (const index of range(nodes)) {
        void pause(() => index, down, up)
        await world.sleep(Math.round(((down + up) * second) / nodes))
      }
    },
    async crashPeer(after) {
      await world.sleep(after * second)
      if (good.length > 1) world.crash(good.at(-1))
    },
    async deploy(gap) {
      for (let turn = 0; good.length > 1; turn++) {
        await world.sleep(gap * second)
        if (isOver) return
        const index = good[1 + (turn % (good.length - 1))]
        await world.node(index).run(() => members[index].cluster.leave())
        world.kill(index)
        world.start(index)
      }
    },
  }
}

/** Each counter can run one endless task, which has no retries. */
function counterOf({ Entity, EntityTask }, { runOn }, figures) {
  function work({ signal }) {
    figures.restarts++
    return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
  }
  return class Counter extends Entity {
    state = { count: 0, hasEnded: false }
    job = new EntityTask(this, 'job', work, () => void (this.state.hasEnded = true), { runOn })
    add() {
      if (this.state.count++ === 0) this.job.start()
    }
    read() {
      return this.state
    }
  }
}

/** The first request for a key creates a session in its owner's memory, and later requests need it. */
function openSessions(cluster) {
  const [ring, sessions, users] = [cluster.ring('work', { slots: 64 }), new Set(), new Set()]
  ring.handle('login', ({ body }) => void sessions.add(body.join()))
  ring.handle('visit', ({ body }) => Buffer.of(Number(sessions.has(body.join()))), {
    idempotent: true,
  })
  async function call(key) {
    const route = users.has(key) ? 'visit' : 'login'
    users.add(key)
    const [found] = await ring.forward(route, key, Buffer.from(key))
    if (found === 0) throw new Error('the session is missing')
  }
  return { ring, call }
}

/** The requests use 75 % of the hosts' capacity, and a host rejects what it cannot finish in 4 s. */
function openLoaded(cluster, { nodes, rate }) {
  const ring = cluster.ring('work', { slots: 128 })
  const workMs = (750 * nodes) / rate
  let [freeAt, calls] = [0, 0]
  function work({ body }) {
    const waitMs = Math.max(0, freeAt - performance.now()) + workMs
    if (waitMs > 4_000) throw new Error('the host is overloaded')
    freeAt = performance.now() + waitMs
    return new Promise((resolve) => setTimeout(() => resolve(body), waitMs))
  }
  ring.handle('work', work, { idempotent: true })
  return { ring, call: () => ring.forward('work', `key-${calls++}`, Buffer.of(1)) }
}

function openService(gyre, node, cluster, plan, Counter) {
  const { service, nodes, balance, slots, bytes = 1 } = plan
  if (service === 'sessions') return openSessions(cluster)
  if (service === 'loaded') return openLoaded(cluster, plan)
  const payload = 'x'.repeat(bytes)
  const options = { slots: slots ?? (nodes > 10 ? 128 : 32), balance }
  if (service === 'memory' || service === 'database') {
    const store =
      service === 'memory' ? gyre.memoryStore() : { ...node.store.entities, shared: true }
    const type = gyre.entities(cluster, 'work', Counter, { store, ring: options })
    return { ring: type.ring, type, call: (key) => type.get(key).add(payload) }
  }
  const voters = range(nodes < 3 ? 1 : 3).map((index) => `node-${index}`)
  const leases = {
    ...node.store.leases,
    isLost: false,
    acquire: (request) =>
      leases.isLost ? Promise.reject(new Error('no access')) : node.store.leases.acquire(request),
  }
  const extra = { majority: { voters }, lease: { leases } }[service]
  const ring = cluster.ring('work', { ...options, mode: service, ...extra })
  ring.handle('echo', ({ body }) => body, { idempotent: true })
  return { ring, leases, call: (key) => ring.forward('echo', key, Buffer.from(payload)) }
}

/**
 * `gyre` contains the exports of `gyre/sim` and `gyre/entities`. `faults` maps the names of faults to
 * their arguments, and `service` is a ring's mode, `memory`, `database`, `sessions` or `loaded`.
 */
export function runFaults(gyre, given) {
  const plan = { nodes: 5, bad: 0, seed: 1, service: 'available', seconds: 120, rate: 2, ...given }
  const { nodes, bad, seed, profile, seconds, rate } = plan
  const second = profile === 'wan' ? 4_000 : 1_000
  const figures = {
    failed: 0,
    moves: 0,
    restarts: 0,
    lost: 0,
    unread: 0,
    endedTasks: 0,
    yielders: 0,
  }
  const Counter = counterOf(gyre, plan, figures)
  const members = []
  async function program(node) {
    const cluster = (await node.join({ profile, protocol: plan.protocol })).on('fault', () => {})
    const service = openService(gyre, node, cluster, plan, Counter)
    members[node.index] = { cluster, ...service }
    if (node.index !== bad)
      service.ring.on('acquire', ({ slots }) => (figures.moves += slots.length))
  }
  const options = { nodes, seed, program, durationMs: 1e9, limitMs: 1e9, checks: false }
  return gyre.simulate(options, async (world) => {
    const caller = bad === 0 ? 1 : 0
    const fromCaller = (action) => world.node(caller).run(() => action(members[caller]))
    const confirmed = range(KEYS).fill(0)
    const send = (key) => {
      return fromCaller(({ call }) => call(`key-${key}`)).then(
        () => confirmed[key]++,
        () => figures.failed++,
      )
    }
    await world.sleep(25 * second)
    await Promise.all(range(KEYS).map(send))
    await world.sleep(10 * second)
    Object.assign(figures, { failed: 0, moves: 0, restarts: 0 })
    const [ends, calls] = [[], []]
    const faults = faultsOf(gyre, world, { ...plan, second }, members, ends)
    for (const [name, values] of Object.entries(plan.faults)) void faults[name](...values)
    // The calls continue after the repair, so that they also meet the return of the slots.
    for (const index of range((seconds + (plan.secondsAfter ?? 0)) * rate)) {
      if (index === seconds * rate) for (const end of ends.splice(0)) end()
      calls.push(send(index % KEYS))
      await world.sleep(second / rate)
      const yielders = members.filter(({ cluster }) => hasYielded(cluster.self)).length
      figures.yielders = Math.max(figures.yielders, yielders)
    }
    for (const end of ends) end()
    await Promise.all(calls)
    if (members[caller].type === undefined) return { ...figures }
    await world.sleep(20 * second)
    const audit = async (count, key) => {
      const state = await fromCaller(({ type }) => type.get(`key-${key}`).read()).catch(() => {})
      if (state === undefined) figures.unread++
      else if (state.count < count) figures.lost++
      else if (state.hasEnded) figures.endedTasks++
    }
    await Promise.all(confirmed.map(audit))
    return { ...figures }
  })
}
