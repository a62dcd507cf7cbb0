import { once } from 'node:events'
import { Entity, EntityTask, queue } from '../../../lib/entities/index.js'
import { storedObjects } from '../../../lib/objects/stored/index.js'
import { schedule } from '../../../lib/schedules/index.js'
import { sleep } from '../members.js'

/** Runs `env.work` in each way that an entity offers. */
export class Unit extends Entity<any> {
  state = 0
  task = this.#declare('task', ({ key, env }) => env.work(key))
  self = this.#declare('self', ({ self }) => self.work(), 'any')
  callback = new EntityTask(this, 'callback', () => {}, this.work)
  blocker = this.#declare('blocker', ({ signal }) => once(signal, 'abort'))

  work() {
    return this.env.work(this.key)
  }

  alarm() {
    return this.work()
  }

  startAlarm() {
    this.setAlarm(Date.now() + 100)
  }

  startMessage(receiver: string) {
    this.send(this.env.units, receiver).work()
  }

  startTask(name: string) {
    this[name].start()
  }

  #declare(name: string, work, runOn: 'owner' | 'any' = 'owner') {
    return new EntityTask(this, name, work, undefined, { retries: 20, runOn })
  }
}

/** Repeats a request as the manual advises. */
async function repeat(request: () => Promise<unknown>) {
  for (let left = 30; left > 0; left--) {
    const isFinal = await request().then(
      () => true,
      ({ code }) => code === 'CALL_LOST',
    )
    if (isFinal) return
    await sleep(5_000)
  }
}

interface Kind {
  /** The names under which the source knows this kind. See kinds.test.ts. */
  readonly sources: readonly string[]
  /** The options of the type `units`. */
  readonly options?: object
  /** Prepares each member. */
  open?(host, keys: readonly string[]): void
  /** Starts one unit of work on the first member. The unit is repeated in its ordinary way until it succeeds. */
  start?(host, key: string): unknown
  /** Starts all units on each member. */
  startEverywhere?(host, keys: readonly string[]): void
}

/** The columns of the table. Each kind runs `host.work(key)`. */
export const KINDS: Readonly<Record<string, Kind>> = {
  call: {
    // The event of a socket is a call that nothing repeats.
    sources: ['request call', 'request socket', 'isolated entities/turns/turn.ts'],
    start: ({ units }, key) => repeat(() => units.get(key, { callId: 'request' }).work()),
  },
  alarm: {
    sources: ['request alarm', 'AlarmWorker'],
    start: ({ units }, key) => units.get(key).startAlarm(),
  },
  message: {
    sources: ['MessageWorker'],
    open({ cluster, units }) {
      cluster.on('fault', async ({ dropped }) => {
        if (dropped === undefined) return
        await sleep(5_000)
        await units.repair(dropped.key, { action: 'resend', target: dropped.id }).catch(() => {})
      })
    },
    start: ({ units }, key) => units.get(`sender of ${key}`).startMessage(key),
  },
  task: {
    sources: ['TaskWorker', 'FunctionWorker', 'isolated entities/tasks/runner/function-guard.ts'],
    start: ({ units }, key) => units.get(key).startTask('task'),
  },
  'call through self': {
    sources: ['request self'],
    options: { maxTasks: 1 },
    // The task runs on another member if there is one, so that it survives the crash of its owner.
    async start({ cluster, units }, key) {
      if (cluster.members.length > 1) await units.get(key).startTask('blocker')
      await units.get(key).startTask('self')
    },
  },
  callback: {
    sources: ['request callback', 'CallbackWorker'],
    start: ({ units }, key) => units.get(key).startTask('callback'),
  },
  job: {
    sources: ['QueueEntity'],
    open(host) {
      host.jobs = queue(host.cluster, 'jobs', (_, { key }) => host.work(key), host.options)
    },
    start: ({ jobs }, key) => jobs.get(key).add(0),
  },
  'scheduled run': {
    sources: ['ScheduleEntity'],
    open({ cluster, options: { store }, trial, work }, keys) {
      for (const key of keys) {
        const run = ({ dueAt }) => trial.isFirstRun(key, dueAt) && work(key)
        schedule(cluster, key, '*/5 * * * * *', run, { store })
      }
    },
  },
  'stored object': {
    sources: ['RunningEntity', 'isolated objects/stored/index.ts'],
    // The object starts its work whenever it has been opened and saved, and repeats it until it succeeds.
    open(host) {
      async function run(key: string, { save, signal }) {
        await sleep(0).then(save)
        while (!signal.aborted && !host.trial.done.has(key))
          await host.objects.use(key, () => host.work(key)).catch(() => sleep(5_000))
      }
      host.objects = storedObjects(host.cluster, 'objects', {
        ...host.options,
        open: (key, context) => void run(key, context).catch(() => {}),
        snapshot: () => 0,
        keepOpen: () => true,
      })
    },
    startEverywhere({ objects }, keys) {
      for (const key of keys) if (objects.ring.owns(key)) void objects.use(key, () => {})
    },
  },
  worker: {
    sources: ['isolated cluster/rings/slots/slot-workers.ts'],
    startEverywhere({ cluster, trial, work }, keys) {
      const ring = cluster.ring('workers', { slots: keys.length })
      ring.each(({ slot }) => trial.done.has(keys[slot]) || work(keys[slot]))
    },
  },
}
