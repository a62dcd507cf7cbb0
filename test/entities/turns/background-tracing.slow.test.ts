import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { Entity, EntityTask, type RegisteredEntities } from '../../../lib/entities/index.js'
import type { TracedCall, Tracing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, type World, errorOf, keyOn, sleep } from '../members.js'

// A span is named by its path from the root of its trace.
const path = new AsyncLocalStorage<string>()

/** The hooks add a second reaction to each promise, which hides the callers from V8. */
function hooks(failed: string[]): Required<Tracing> {
  const span = <T>(parent: string, about: TracedCall, work: (own: string) => Promise<T>) => {
    if (!about.topic.startsWith('jobs.')) return work('')
    const own = `${parent} > ${about.work ?? about.topic.slice(5)}`
    const result = path.run(own, work, own)
    result.catch(() => failed.push(own))
    return result
  }
  return {
    outgoing: (about, call) => span(path.getStore() ?? '', about, call),
    incoming: (about, context, handle) => span(context, about, handle),
    linked: (about, context, handle) => span(`link(${context})`, about, handle),
  }
}

class Job extends Entity<{ seen: Record<string, string | undefined>; id: number }> {
  state = {}
  render = new EntityTask(
    this,
    'render',
    async ({ self, env, attempt }: any, ms: number) => {
      env.seen[`task ${attempt}`] = path.getStore()
      env.seen.runner = `${env.id}`
      await sleep(attempt > 1 ? 0 : ms)
      await self.note()
    },
    function (this: Job) {
      this.env.seen.callback = path.getStore()
    },
    { runOn: 'any' },
  )
  start(ms: number) {
    this.render.start(ms)
  }
  remind(ms: number) {
    this.setAlarm(Date.now() + ms)
  }
  note() {
    this.env.seen.self = path.getStore()
  }
  refuse() {
    throw new Error('refused')
  }
  alarm() {
    const isFirst = !('alarm' in this.env.seen)
    this.env.seen.alarm = path.getStore()
    if (isFirst) throw new Error('not yet')
  }
}

interface Scene {
  readonly world: World
  readonly members: Members
  readonly jobs: RegisteredEntities<Job>[]
  readonly seen: Job['env']['seen']
}

function withJobs(tracing: Tracing | undefined, body: (scene: Scene) => Promise<void>) {
  return simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await Promise.all([0, 1, 2].map((i) => world.join(i, { tracing })))
    await world.sleep(2_000)
    const members = new Members(world, clusters)
    const seen = {}
    const jobs = clusters.map((_, id) => {
      return members.openOn(id, 'jobs', Job, { env: { seen, id }, maxTasks: 1 })
    })
    await Promise.all(jobs.map(({ ring }) => ring.settled()))
    await body({ world, members, jobs, seen })
  })
}

const STARTED = 'root > start > start > render'

t.test('a trace follows a task on any member into its calls and its callback', async (t) => {
  await withJobs(hooks([]), async ({ world, jobs, seen }) => {
    for (const isRemote of [false, true]) {
      if (isRemote) await jobs[0].get(keyOn(jobs[0], 'filler')).start(10_000)
      await path.run('root', () => jobs[1].get(keyOn(jobs[0])).start(10))
      await world.sleep(1_000)
      const { runner, ...spans } = seen
      t.equal(runner !== '0', isRemote)
      t.same(spans, {
        'task 1': `${STARTED} > task`,
        self: `${STARTED} > task > note > note`,
        callback: `${STARTED} > task > render.onEnd > callback`,
      })
    }
  })
})

t.test('a trace survives the owner, and is only linked after a minute', async (t) => {
  for (const [ranMs, task] of [
    [1_000, `${STARTED} > task`],
    [61_000, `link(${STARTED}) > task`],
  ] as const) {
    await withJobs(hooks([]), async ({ world, jobs, seen }) => {
      const stub = jobs[1].get(keyOn(jobs[0]))
      await path.run('root', () => Promise.all([stub.start(100_000), stub.remind(ranMs + 9_000)]))
      await world.sleep(ranMs)
      world.kill(0)
      await world.sleep(15_000)
      t.same(
        [seen['task 2'], seen.callback, seen.alarm],
        [task, `${task} > render.onEnd > callback`, 'link(root > remind > remind > alarm) > alarm'],
      )
    })
  }
})

t.test(
  'an alarm has a trace of its own without the optional hook, and shows its failure',
  async (t) => {
    const failed: string[] = []
    const { outgoing, incoming } = hooks(failed)
    await withJobs({ outgoing, incoming }, async ({ world, jobs, seen }) => {
      await path.run('root', () => jobs[0].get('a').remind(0))
      await world.sleep(3_000)
      t.same([seen.alarm, failed], [' > alarm', [' > alarm']])
    })
  },
)

t.test('a hook that throws stops no task, callback or alarm', async (t) => {
  const working = hooks([])
  const incoming: Tracing['incoming'] = (about, ...rest) => {
    if (about.work) throw new Error('the hook is broken')
    return working.incoming(about, ...rest)
  }
  await withJobs({ ...working, incoming, linked: incoming }, async ({ world, jobs, seen }) => {
    await Promise.all([jobs[0].get('a').start(0), jobs[0].get('a').remind(0)])
    await world.sleep(1_000)
    t.same(Object.keys(seen).sort(), ['alarm', 'callback', 'runner', 'self', 'task 1'])
  })
})

t.test('the stack of an error names its callers once, whatever the hooks do', async (t) => {
  await withJobs(hooks([]), async ({ jobs }) => {
    async function checkoutHandler() {
      await jobs[0].get('a').refuse()
    }
    const { stack } = await errorOf(checkoutHandler())
    t.equal(stack.match(/at async checkoutHandler/g)?.length, 1)
  })
  const outgoing = (about: TracedCall, call: (context: string) => Promise<any>) => {
    return about.topic === 'jobs.note' ? Promise.reject('no stack') : call('')
  }
  await withJobs({ ...hooks([]), outgoing }, async ({ jobs }) => {
    t.equal(await errorOf(jobs[0].get('a').note()), 'no stack')
  })
})

t.test('a record contains no context without tracing', async (t) => {
  await withJobs(undefined, async ({ members, jobs }) => {
    await Promise.all([jobs[0].get('a').start(10_000), jobs[0].get('a').remind(10_000)])
    const { data } = (await members.row('jobs', 'a'))!
    t.match(data, /"alarm".*"render"|"render".*"alarm"/)
    t.notMatch(data, 'trace')
  })
})
