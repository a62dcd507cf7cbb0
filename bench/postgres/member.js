// One application process of the PostgreSQL benchmark. Its argument is the folder of a gyre build.
import pg from 'pg'
import { SHARED_KEYS, loadBuild } from '../entities/build.js'

const KEYS = 1_000
const PLACES = 50
const SUBMITTERS = 20
const QUEUE_KEYS = 100
const DAY_MS = 86_400_000

let pool
let cluster
let system
/** While this promise is pending, the jobs wait, so that a backlog forms. */
let hold
let [writes, submitted, completed, clockOffsetMs] = [0, 0, 0, 0]

const valueOf = async (text) => Number(Object.values((await pool.query(text)).rows[0])[0])
const inParallel = (count, work) => Promise.all(Array.from({ length: count }, work))

function createStore({ postgresStore }) {
  try {
    return postgresStore({ pool })
  } catch {
    // An earlier release accepts only a function.
    return postgresStore({ query: (text, values) => pool.query(text, values) })
  }
}

async function join({ index, seeds }) {
  const gyre = await loadBuild(process.argv[2], ['.', './entities', './postgres'])
  cluster = await gyre.joinCluster({
    id: `m${index}`,
    bind: '127.0.0.1:0',
    keys: SHARED_KEYS,
    seeds,
  })
  return gyre
}

async function openType(name, createClass, member, options) {
  const gyre = await join(member)
  return gyre.entities(cluster, name, createClass(gyre), { store: createStore(gyre), ...options })
}

async function runJobs(count) {
  await hold?.promise
  completed += count
}

async function openPgBoss({ index }, queueOptions, workOptions, sendOptionsOf) {
  const { PgBoss } = await import('pg-boss')
  const db = { executeSql: (text, values) => pool.query(text, values) }
  const boss = await new PgBoss({ db, supervise: false, schedule: false }).start()
  await boss.createQueue('jobs', queueOptions)
  const options = { pollingIntervalSeconds: 0.5, ...workOptions }
  await boss.work('jobs', options, (jobs) => runJobs(jobs.length))
  return {
    submit: (n) => boss.send('jobs', { n }, sendOptionsOf?.(n)),
    countUnfinished: () => valueOf("select count(*) from pgboss.job where state < 'completed'"),
    countKept: () => valueOf('select count(*) from pgboss.job'),
    // pg-boss deletes a job 7 days after its completion.
    async ageJobs() {
      if (index > 0) return
      await pool.query("update pgboss.job set completed_on = now() - interval '8 days'")
    },
    cleanUp: () => index === 0 && boss.supervise(),
  }
}

/** The same operations in plain SQL. With `isPrepared`, each connection plans a statement only once. */
function sqlOperations(isPrepared) {
  const statement = (name, text) => {
    return (client, ...values) =>
      client.query({ name: isPrepared ? name : undefined, text, values })
  }
  const select = statement('select', 'select state from counters where key = $1')
  const lock = statement('lock', 'select state from counters where key = $1 for update')
  const save = statement('save', 'update counters set state = $2 where key = $1')
  const update = statement(
    'update',
    `update counters set state = jsonb_set(state, '{count}', to_jsonb((state->>'count')::int + 1))
      where key = $1 returning state`,
  )
  return {
    select: (key) => select(pool, key),
    update: (key) => (writes++, update(pool, key)),
    async transaction(key) {
      writes++
      const client = await pool.connect()
      await client.query('begin')
      const [{ state }] = (await lock(client, key)).rows
      await save(client, key, { count: state.count + 1 })
      await client.query('commit')
      client.release()
    },
  }
}

const SYSTEMS = {
  async sql({ index }) {
    if (index === 0) {
      await pool.query(`create table counters (key text primary key, state jsonb);
        insert into counters select 'k' || n, '{"count":0}' from generate_series(0, ${KEYS - 1}) n`)
    }
    const prepared = Object.entries(sqlOperations(true)).map(([name, run]) => [
      `${name}Prepared`,
      run,
    ])
    return {
      ...sqlOperations(false),
      ...Object.fromEntries(prepared),
      countStored: () => valueOf("select sum((state->>'count')::int) from counters"),
    }
  },

  async counters(member) {
    const createClass = ({ Entity }) => {
      return class Counter extends Entity {
        state = { count: 0 }
        add() {
          return ++this.state.count
        }
        read() {
          return this.state.count
        }
      }
    }
    const counters = await openType('counters', createClass, member)
    return {
      write: (key) => (writes++, counters.get(key).add()),
      read: (key) => counters.get(key).read(),
      countStored: () => {
        return valueOf(`select sum((data::json->'state'->>'count')::int)
          from gyre_entities where type = 'counters'`)
      },
    }
  },

  async tasks(member) {
    // gyre deletes a finished job when its receipt expires, so `ageJobs` must advance gyre's clock.
    const { now } = Date
    Date.now = () => now() + clockOffsetMs
    const createClass = ({ Entity, EntityTask }) => {
      return class Job extends Entity {
        state = {}
        work = new EntityTask(this, 'work', runJob, () => (completed++, this.destroy()), {
          runOn: 'any',
        })
        start(input) {
          this.work.start(input)
        }
      }
    }
    const runJob = async (_context, { n }) => (await hold?.promise, n)
    const jobs = await openType('jobs', createClass, member, { maxTasks: PLACES })
    const count = (condition) => {
      return valueOf(`select count(*) from gyre_entities where type = 'jobs' and ${condition}`)
    }
    return {
      submit: (n) => jobs.get(`${member.index}-${n}`).start({ n }),
      countUnfinished: () => count('wake_at < 1e12'),
      countKept: () => count('true'),
      ageJobs: () => (clockOffsetMs += DAY_MS / 24),
      cleanUp() {},
    }
  },

  async queue(member) {
    const gyre = await join(member)
    const options = { store: createStore(gyre), maxTasks: PLACES }
    const jobs = gyre.queue(cluster, 'jobs', () => runJobs(1), options)
    return {
      submit: (n) => jobs.get(`k${n % QUEUE_KEYS}`).add({ n }),
      countUnfinished() {
        return valueOf("select count(*) from gyre_entities where type = 'jobs' and wake_at < 1e12")
      },
    }
  },

  async 'graphile-worker'() {
    const { run, Logger } = await import('graphile-worker')
    const runner = await run({
      pgPool: pool,
      concurrency: PLACES,
      noHandleSignals: true,
      logger: new Logger(() => () => {}),
      parsedCronItems: [],
      taskList: { job: () => runJobs(1) },
      preset: {
        worker: { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 },
      },
    })
    return {
      submit: (n) => runner.addJob('job', { n }),
      countUnfinished: () => valueOf('select count(*) from graphile_worker._private_jobs'),
    }
  },

  'pg-boss': (member) => openPgBoss(member, {}, { batchSize: 500 }),

  // A fetch returns at most one job of each key, so larger batches would never be full, and would wait for a poll.
  orderedPgBoss(member) {
    const options = { batchSize: Math.floor(QUEUE_KEYS / 3), burstWhenBatchFull: true }
    const sendOptionsOf = (n) => ({ singletonKey: `k${n % QUEUE_KEYS}` })
    return openPgBoss(member, { policy: 'key_strict_fifo' }, options, sendOptionsOf)
  },
}

const COMMANDS = {
  async open(member) {
    pool = new pg.Pool({ connectionString: member.url, idleTimeoutMillis: 0 })
    // graphile-worker expects both listeners.
    pool.on('error', console.error).on('connect', (client) => client.on('error', console.error))
    system = await SYSTEMS[member.system](member)
    return cluster?.self.endpoint
  },

  isStable(size) {
    if (cluster === undefined) return true
    const [{ settled, unowned, moving, shares }] = cluster.status().rings
    return settled && unowned + moving === 0 && shares.filter(({ owned }) => owned).length === size
  },

  /** Calls random keys until `ms` have passed, and returns the number of calls. */
  async call({ operation, callers, ms }) {
    const end = performance.now() + ms
    let calls = 0
    await inParallel(callers, async () => {
      while (performance.now() < end) {
        calls++
        await system[operation](`k${Math.floor(Math.random() * KEYS)}`)
      }
    })
    return calls
  },

  async submit(count) {
    const end = submitted + count
    await inParallel(SUBMITTERS, async () => {
      while (submitted < end) await system.submit(submitted++)
    })
    return count
  },

  async vacuum() {
    const { rows } = await pool.query('select relid::regclass as name from pg_stat_user_tables')
    await pool.query(`vacuum (analyze, truncate off) ${rows.map(({ name }) => name).join()}`)
  },

  hold: () => void (hold = Promise.withResolvers()),
  release: () => hold.resolve(),
  writes: () => writes,
  completed: () => completed,
}

process.on('message', async ({ id, command, args }) => {
  try {
    process.send({ id, result: await (COMMANDS[command] ?? system[command])(args) })
  } catch (error) {
    process.send({ id, error: error.stack })
  }
})
process.on('disconnect', () => process.exit())
