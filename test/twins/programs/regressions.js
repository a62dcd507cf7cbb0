// Programs that a release has broken. The previous release may have the same fault, so each program
// also states the limits that a correct build meets.
import { HOUR_MS, join, range, sleep } from './helpers.js'
import { wrappingStore } from './stores.js'

const SMALL_HEAP = { maxMemoryBytes: 1e6 }

/** Starts every node with the given classes, and returns a function that calls through the first node. */
async function startHosts({ entities, memoryStore }, world, recorder, classes, settings) {
  const { nodes, slots = 8, clusterOptions, storeOf } = settings
  const [env] = await Promise.all(
    range(nodes).map(async (index) => {
      const cluster = await join(world, index, recorder, clusterOptions)
      const node = world.node(index)
      const types = {}
      for (const [name, Class] of Object.entries(classes)) {
        const options = { env: types, ring: { slots }, store: storeOf?.(node) ?? memoryStore() }
        types[name] = node.run(() => entities(cluster, name, Class, options))
      }
      return types
    }),
  )
  await world.sleep(5_000)
  return (action) => world.node(0).run(() => action(env))
}

const succeeds = async (call) => (await Promise.allSettled([call]))[0].status === 'fulfilled'

/** Alarms keep a full store full, while a job removes each order from a list and then destroys the order. */
async function cleanUpFullStore(gyre, world, recorder) {
  class Order extends gyre.Entity {
    state = ''
    async create() {
      this.state = 'x'.repeat(10_000)
      await this.env.customers.get('ann').add(this.key)
    }
    summarise() {
      return this.env.customers.get('ann').count()
    }
    async archive() {
      await this.env.customers.get('ann').forget(this.key)
      this.destroy()
    }
  }
  class Customer extends gyre.Entity {
    state = []
    add(key) {
      this.state.push(key)
    }
    forget(key) {
      this.state = this.state.filter((other) => other !== key)
    }
    count() {
      return this.state.length
    }
  }
  class Meter extends gyre.Entity {
    state = []
    start() {
      this.setAlarm(Date.now() + 10_000)
    }
    alarm() {
      this.state.push('x'.repeat(1_000))
      this.start()
    }
  }
  const classes = { orders: Order, customers: Customer, meters: Meter }
  const settings = { nodes: 3, clusterOptions: SMALL_HEAP }
  const run = await startHosts(gyre, world, recorder, classes, settings)
  await run(async ({ orders, meters }) => {
    for (const index of range(20)) await meters.get(`m${index}`).start()
    const created = []
    for (const order of range(200).map((index) => orders.get(`o${index}`))) {
      if (await succeeds(order.create())) created.push(order)
    }
    recorder.add('done creation', created.length)
    await sleep(120_000)
    for (const order of created) await succeeds(order.summarise())
    for (const order of created) {
      recorder.add((await succeeds(order.archive())) ? 'done removal' : 'failed removal')
    }
  })
}

/** On a full store, a method destroys its entity, sends an email, and makes a nested write that does not fit. */
async function destroyFirst(gyre, world, recorder) {
  class Document extends gyre.Entity {
    state = ''
    fill() {
      this.state += 'x'.repeat(10_000)
    }
    async close() {
      this.destroy()
      recorder.add('starts email')
      await sleep(20)
      await this.env.archive.get(this.key).fill()
    }
  }
  const classes = { documents: Document, archive: Document }
  const settings = { nodes: 1, clusterOptions: SMALL_HEAP }
  const run = await startHosts(gyre, world, recorder, classes, settings)
  await run(async ({ documents }) => {
    for (const index of range(120)) {
      if (!(await succeeds(documents.get(`k${index}`).fill()))) recorder.add('failed filling')
    }
    const close = async (index) => {
      await sleep(100 * index)
      await documents.get(`k${index}`).close()
    }
    await Promise.allSettled(range(200).map(close))
  })
}

async function listWrappedStore(gyre, world, recorder) {
  class Cart extends gyre.Entity {
    state = 0
    add() {
      this.state++
    }
  }
  const storeOf = (node) => ({ ...wrappingStore(node.store.entities), shared: true })
  const run = await startHosts(gyre, world, recorder, { carts: Cart }, { nodes: 2, storeOf })
  await run(async ({ carts }) => {
    for (const index of range(40)) await carts.get(`${index % 2 ? 'eu' : 'us'}/${index}`).add()
    for await (const _ of carts.keys({ prefix: 'eu/' })) recorder.add('listed eu/')
  })
}

/**
 * A database that commits 1,000 rows per second. A custom store cannot batch its requests as the
 * stores for PostgreSQL and Redis do, so this store borrows the class of their tables.
 */
function batchingStore({ redisStore }, world, node) {
  const BatchedTable = redisStore({ evaluate() {} }).open({ type: 'any' }).constructor
  const rows = new Map()
  let busyUntil = 0
  async function execute(costMs, work) {
    busyUntil = Math.max(busyUntil, world.now) + costMs
    await node.sleep(2 + (costMs > 0 ? busyUntil - world.now : 0))
    return work()
  }
  function apply({ action, key, expected, row }) {
    if ((rows.get(key)?.etag ?? '') !== expected) return false
    if (action === 'write') rows.set(key, row)
    if (action === 'delete') rows.delete(key)
    return true
  }
  function listDue(now, { from = -Infinity, cursor = '', limit }) {
    const isDue = ({ wakeAt = Infinity }) => wakeAt >= from && wakeAt <= now
    const due = [...rows.keys()].filter((key) => key > cursor && isDue(rows.get(key)))
    const keys = due.sort().slice(0, limit)
    return keys.length < limit ? { keys } : { keys, cursor: keys.at(-1) }
  }
  const server = {
    load: (keys) => execute(keys.length / 4, () => keys.map((key) => rows.get(key))),
    commit: (changes) => execute(changes.length, () => changes.map(apply)),
    due: (now, page) => execute(0, () => listDue(now, page)),
  }
  return { open: () => new BatchedTable(server, 5_000) }
}

/** 2,000 alarms are due on the hour, while 1,500 callers saturate the database. */
async function ringOnTheHour(gyre, world, recorder) {
  const pending = new Set(range(2_000).map((index) => `user ${index}`))
  class Reminder extends gyre.Entity {
    state = { count: 0, dueAt: 0 }
    remindAt(time) {
      this.state.dueAt = time
      this.setAlarm(time)
    }
    add() {
      this.state.count++
    }
    alarm() {
      pending.delete(this.key)
      recorder.finish('alarm', this.key, Date.now() - this.state.dueAt)
    }
  }
  const settings = { nodes: 1, storeOf: (node) => batchingStore(gyre, world, node) }
  const run = await startHosts(gyre, world, recorder, { reminders: Reminder }, settings)
  await run(async ({ reminders }) => {
    const hour = Math.ceil((Date.now() + 120_000) / HOUR_MS) * HOUR_MS
    world.stepClock(0, Math.floor((hour - Date.now()) / 1_000) - 60)
    await Promise.all([...pending].map((key) => reminders.get(key).remindAt(hour)))
    await sleep(hour - Date.now() - 3_000)
    const call = async (index) => {
      const caller = reminders.get(`caller ${index}`)
      while (pending.size > 0 && Date.now() < hour + 120_000) await caller.add()
    }
    await Promise.all(range(1_500).map(call))
  })
}

/** The store and its reserve are full. A message and an alarm each send an email before a nested write. */
async function retryMessage(gyre, world, recorder) {
  const sleepUntil = (time) => sleep(Math.max(0, time - world.now))
  class Document extends gyre.Entity {
    state = ''
    fill(bytes) {
      this.state += 'x'.repeat(bytes)
    }
    async fillLater() {
      await sleepUntil(10_000)
      this.fill(8_000)
    }
    async notify(sender) {
      await sleepUntil(15_000)
      recorder.effect(sender, 'email')
      await sleep(20)
      await this.env.documents.get(`sent by ${sender}`).fill(2_000)
    }
    startAlarm() {
      this.setAlarm(Date.now() + 10_000)
    }
    alarm() {
      return this.notify('alarm')
    }
    sendMessages() {
      for (const index of range(60)) this.send(this.env.documents, `f${index}`).fillLater()
      this.send(this.env.documents, 'mailer').notify('message')
    }
  }
  const settings = { nodes: 2, slots: 4, clusterOptions: SMALL_HEAP }
  const run = await startHosts(gyre, world, recorder, { documents: Document }, settings)
  await run(async ({ documents }) => {
    await documents.get('timer').startAlarm()
    await documents.get('sender').sendMessages()
    for (const index of range(120)) await succeeds(documents.get(`k${index}`).fill(10_000))
    await sleepUntil(135_000)
  })
}

/** The lower limits also show that a program has reached the situation that it describes. */
export const REGRESSIONS = {
  'clean-up': {
    title: 'a job can remove every order from a full store',
    nodes: 3,
    run: cleanUpFullStore,
    limits: { 'done creation': [100, 199], 'failed removal': [0, 0] },
  },
  'destroy-first': {
    title: 'on a full store, a call that destroys its entity first runs once',
    nodes: 1,
    run: destroyFirst,
    limits: { 'failed filling': [1, 119], 'starts email': [200, 200] },
  },
  'wrapped-listing': {
    title: 'a store that wraps another lists its keys by prefix',
    nodes: 2,
    run: listWrappedStore,
    limits: { 'listed eu/': [20, 20] },
  },
  'round-alarms': {
    title: 'alarms on the hour do not yield to callers',
    nodes: 1,
    run: ringOnTheHour,
    limits: { 'done alarm': [2_000, 2_000], 'longest alarm': [1_000, 7_500] },
  },
  'waiting-message': {
    title: 'a message that waits for a full store reruns about as often as an alarm',
    nodes: 2,
    run: retryMessage,
    limits: { 'mostRuns alarm': [2, 8], 'mostRuns message': [2, 8] },
  },
}
