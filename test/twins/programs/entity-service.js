import { draw } from './draw.js'
import { HOUR_MS, range, sleep } from './helpers.js'
import { storesOf } from './stores.js'

const MAX_TEXT_BYTES = 30_000
const WATCHED_KEYS = 4

const keyOf = (index) => `${index % 2 === 0 ? 'us' : 'eu'}/${index}`
/** Ignores the time in the id of an alarm, so that a shift of a millisecond does not change the workload. */
const drawFor = (id) => draw(id.replace(/@\d+/, ''))

/** Returns the steps of the methods. The `id` of a step is the same whenever its work is repeated. */
function stepsOf(program, world, recorder) {
  const keyFor = (id) => keyOf(Math.floor(drawFor(id) * program.keys))
  function alarmTime(id, method) {
    const hour = (Math.floor(Date.now() / HOUR_MS) + 1) * HOUR_MS
    if (program.alarmAt === 'round' && hour - Date.now() < 60_000) return hour
    return Date.now() + (method === 'alarm' ? 10_000 : Math.ceil(drawFor(id) * 10_000))
  }
  return {
    read() {},
    write: (self) => void self.state.count++,
    destroy: (self) => void self.destroy(),
    wait: () => sleep(program.waitMs),
    effect: (_, id, method) => recorder.effect(method, id),
    log: (self, id) => void self.history.append(id),
    nested: (self, id) => self.env.back.get(keyFor(id)).perform('nested', id),
    send: (self, id) => self.send(self.env.front, keyFor(id)).receive(id, world.now),
    task: (self, id) => self.job.start(id, world.now),
    broadcast: (self, id) => void self.broadcast(JSON.stringify([id, world.now])),
    grow({ state }) {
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

function defineEntity({ Entity, EntityLog, EntityTask }, program, world, recorder) {
  const steps = stepsOf(program, world, recorder)
  const { runOn, retries, taskTimeoutMs: timeoutMs } = program
  async function runTask(_, id, startedAt) {
    recorder.effect('task', id)
    await sleep(10 * program.waitMs)
    if (drawFor(id) < 0.1) throw new Error('planned')
    recorder.finish('task', id, world.now - startedAt)
  }
  return class Thing extends Entity {
    state = { count: 0, text: '', alarms: 0, dueAt: 0 }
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
      for (const [at, step] of program.methods[method].entries()) {
        const result = steps[step](this, `${id}.${at}`, method)
        if (result instanceof Promise) await result
      }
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

    async #work(method, id, lateMs) {
      await this.perform(method, `${id}${method[0]}`)
      recorder.finish(method, id, lateMs)
    }
  }
}

/** A service with two entity types, of which `front` calls `back`. */
export function entityService(gyre, program, world, recorder) {
  const Thing = defineEntity(gyre, program, world, recorder)
  const storeOf = storesOf(program, world, recorder)
  const { maxTurns, maxWaitMs, timeoutMs, idleMs, maxActive, maxAlarms, maxTasks } = program
  const limits = { maxTurns, maxWaitMs, idleMs, maxActive, maxAlarms, maxTasks }
  const taskGroup = program.hasTaskGroups ? (key) => key.slice(0, 2) : undefined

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
          ? { ...limits, taskGroup, store: storeOf(node), env }
          : { host: false }
        env[type] = gyre.entities(cluster, type, Thing, { ...options, ring, timeoutMs })
      }
      return env
    },

    async prepare({ front }, hosts) {
      const isWatched = Object.values(program.methods).flat().includes('broadcast')
      for (const index of range(isWatched ? WATCHED_KEYS : 0)) {
        watch(front, keyOf(index)).catch((error) => recorder.fail('watch', error))
      }
      for (const index of range(program.store === 'full' ? 60 * hosts + 60 : 0)) {
        await Promise.allSettled([front.get(keyOf(index)).fill()])
      }
    },

    request({ front }, index) {
      const method = draw(`method ${index}`) < 0.5 ? 'first' : 'second'
      const key = keyOf(Math.floor(draw(`key ${index}`) * program.keys))
      return [method, front.get(key).perform(method, `c${index}`)]
    },

    async audit({ front }) {
      for (const prefix of ['', 'eu/']) {
        for await (const _ of front.keys({ prefix })) recorder.add(`listed ${prefix || 'all'}`)
      }
    },
  }
}
