import { draw } from './draw.js'
import { HOUR_MS, range, sleep } from './helpers.js'
import { storesOf } from './stores.js'
import { EMPTY_VERSION, WriteLedger } from './write-ledger.js'

const MAX_TEXT_BYTES = 30_000
const WATCHED_KEYS = 4

/** The contents of one further entity, which is mostly read, so that its host may cache its state. */
const LARGE_STATES = {
  records: () => range(300).map((id) => ({ id, name: `item ${id}`, isSold: false })),
  numericKeys: () => range(300).map((minute) => ({ 200: minute, 404: 1, 500: 2 })),
}
const LARGE_STATE_METHODS = { lookUp: ['read'], update: ['write'] }

const keyOf = (index) => `${index % 2 === 0 ? 'us' : 'eu'}/${index}`
/** Ignores the time in the id of an alarm, so that a shift of a millisecond does not change the workload. */
const drawFor = (id) => draw(id.replace(/@\d+/, ''))

/** Returns the steps of the methods. The `id` of a step is the same whenever its work is repeated. */
function stepsOf(program, world, recorder, ledger) {
  const keyFor = (id) => keyOf(Math.floor(drawFor(id) * program.keys))
  function alarmTime(id, method) {
    const hour = (Math.floor(Date.now() / HOUR_MS) + 1) * HOUR_MS
    if (program.alarmAt === 'round' && hour - Date.now() < 60_000) return hour
    return Date.now() + (method === 'alarm' ? 10_000 : Math.ceil(drawFor(id) * 10_000))
  }
  return {
    read() {},
    write: (self, id, method) => ledger.write(self, id, method),
    destroy: (self) => void self.destroy(),
    wait: () => sleep(program.waitMs),
    effect: (_, id, method) => recorder.effect(method, id),
    log: (self, id) => void self.history.append(id),
    nested: (self, id) =>
      ledger.acknowledge(id, self.env.back.get(keyFor(id)).perform('nested', id)),
    send: (self, id) => self.send(self.env.front, keyFor(id)).receive(id, world.now),
    task: (self, id) => self.job.start(id, world.now),
    broadcast: (self, id) => void self.broadcast(JSON.stringify([id, world.now])),
    grow({ key, state }, id, method) {
      ledger.write({ key, state }, id, method)
      state.text = (state.text + 'x'.repeat(program.growBytes)).slice(-MAX_TEXT_BYTES)
    },
    throw(_, id) {
      if (drawFor(id) < 0.2) throw new Error('planned')
    },
    alarm(self, id, method) {
      if (method !== 'alarm' && self.alarmAt !== undefined) return
      self.state.dueAt = alarmTime(id, method)
      self.setAlarm(self.state.dueAt)
    },
  }
}

function defineEntity({ Entity, EntityLog, EntityTask }, program, world, recorder, ledger) {
  const steps = stepsOf(program, world, recorder, ledger)
  const methods = { ...program.methods, ...LARGE_STATE_METHODS }
  const { runOn, retries, taskTimeoutMs: timeoutMs } = program
  async function runTask(_, id, startedAt) {
    recorder.effect('task', id)
    await sleep(10 * program.waitMs)
    if (drawFor(id) < 0.1) throw new Error('planned')
    recorder.finish('task', id, world.now - startedAt)
  }
  return class Thing extends Entity {
    state = { count: 0, version: EMPTY_VERSION, text: '', alarms: 0, dueAt: 0 }
    history = new EntityLog(this, 'history')
    job = new EntityTask(
      this,
      'job',
      runTask,
      ({ args: [id, startedAt] }) => this.#work('callback', id, world.now - startedAt),
      { runOn, retries, timeoutMs },
    )

    async perform(method, id) {
      // Any method can have an outside effect before its first step.
      recorder.effect(`${method} start`, id)
      for (const [at, step] of methods[method].entries()) {
        const result = steps[step](this, `${id}.${at}`, method)
        if (result instanceof Promise) await result
      }
      ledger.finish(this, id, methods[method].includes('destroy'))
      return this.state.count
    }

    receive(id, sentAt) {
      return this.#work('message', id, world.now - sentAt)
    }

    alarm() {
      const { dueAt } = this.state
      return this.#work('alarm', `${this.key}#${++this.state.alarms}@${dueAt}`, Date.now() - dueAt)
    }

    onConnect() {}

    fill() {
      this.state.text = 'x'.repeat(10_000)
    }

    enlarge() {
      this.state.table = LARGE_STATES[program.largeState]()
    }

    summarise() {
      const { count, version, table } = this.state
      const expected = table && LARGE_STATES[program.largeState]()
      if (JSON.stringify(table) !== JSON.stringify(expected)) recorder.add('wrong states')
      return { count, version }
    }

    async #work(method, id, lateMs) {
      await this.perform(method, `${id}${method[0]}`)
      recorder.finish(method, id, lateMs)
    }
  }
}

/** A service with two entity types, of which `front` calls `back`. */
export function entityService(gyre, program, world, recorder) {
  const ledger = new WriteLedger(recorder)
  const Thing = defineEntity(gyre, program, world, recorder, ledger)
  const storeOf = storesOf(program, world, recorder)
  const { maxTurns, maxWaitMs, timeoutMs, idleMs, maxActive, maxAlarms, maxTasks } = program
  const limits = { maxTurns, maxWaitMs, idleMs, maxActive, maxAlarms, maxTasks }
  if (program.taskLimit) limits.taskLimits = [program.taskLimit]
  const taskGroup = program.hasTaskGroups ? (key) => key.slice(0, 2) : undefined

  function targetOf(index) {
    if (program.largeState && index % 4 === 0)
      return ['large', index % 40 === 36 ? 'update' : 'lookUp']
    const key = keyOf(Math.floor(draw(`key ${index}`) * program.keys))
    return [key, draw(`method ${index}`) < 0.5 ? 'first' : 'second']
  }

  function runSchedule({ dueAt }) {
    recorder.effect('schedule', dueAt)
    recorder.finish('schedule', dueAt, Date.now() - dueAt)
  }

  async function runJob({ id, addedAt }) {
    recorder.effect('job', id)
    await sleep(program.waitMs)
    recorder.finish('job', id, world.now - addedAt)
  }

  async function watch(front, key) {
    for await (const message of await front.watch(key)) {
      const [id, sentAt] = JSON.parse(message)
      recorder.finish('broadcast', id, world.now - sentAt)
    }
  }

  return {
    clusterOptions: program.store === 'full' ? { maxMemoryBytes: 1e6 } : {},

    start(cluster, node, ring, isHost) {
      const env = {}
      for (const type of ['front', 'back']) {
        const options = isHost
          ? { ...limits, taskGroup, store: storeOf(node) ?? gyre.memoryStore(), env }
          : { host: false }
        env[type] = gyre.entities(cluster, type, Thing, { ...options, ring, timeoutMs })
      }
      if (isHost && program.usesSchedule) {
        const store = storeOf(node) ?? gyre.memoryStore()
        gyre.schedule(cluster, 'report', '*/5 * * * * *', runSchedule, { store })
      }
      if (program.usesQueue) {
        const options = isHost ? { store: storeOf(node) ?? gyre.memoryStore() } : { host: false }
        env.jobs = gyre.queue(cluster, 'jobs', isHost ? runJob : undefined, { ...options, ring })
      }
      return env
    },

    async prepare({ front }, hosts) {
      if (program.largeState) await front.get('large').enlarge()
      const isWatched = Object.values(program.methods).flat().includes('broadcast')
      for (const index of range(isWatched ? WATCHED_KEYS : 0)) {
        watch(front, keyOf(index)).catch((error) => recorder.fail('watch', error))
      }
      for (const index of range(program.store === 'full' ? 60 * hosts + 60 : 0)) {
        await Promise.allSettled([front.get(keyOf(index)).fill()])
      }
    },

    request({ front, jobs }, index) {
      const [key, method] = targetOf(index)
      const id = `c${index}`
      const options = program.usesCallIds && { callId: id }
      if (jobs && index % 3 === 0)
        return ['add', jobs.get(key, options).add({ id, addedAt: world.now })]
      const entity = front.get(key, options)
      return [method, ledger.acknowledge(id, entity.perform(method, id))]
    },

    audit: (env) => ledger.audit((type, key) => env[type].get(key).summarise()),

    async list({ front }) {
      for (const prefix of ['', 'eu/']) {
        for await (const _ of front.keys({ prefix })) recorder.add(`listed ${prefix || 'all'}`)
      }
    },
  }
}
