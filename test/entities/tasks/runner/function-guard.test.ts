import { AsyncResource } from 'node:async_hooks'
import t from 'tap'
import { Entity, EntityTask } from '../../../../lib/entities/index.js'
import { containStrayError } from '../../../../lib/entities/internal.js'
import { withMembers } from '../../members.js'
import { type Workshop, withWorkshop } from '../workshop.js'

/** Starts a task, and returns a function that raises a stray error in the async context of its run. */
async function startLeaky({ script, get }: Workshop): Promise<typeof containStrayError> {
  let stray!: typeof containStrayError
  script.onRun = () => (stray = AsyncResource.bind(containStrayError))
  await get().start()
  return stray
}

t.test('an unhandled rejection fails a running task, and aborts its signal', async (t) => {
  await withWorkshop(1, async (workshop) => {
    const { members, world, runs, get, faults } = workshop
    const stray = await startLeaky(workshop)
    const error = new Error('forgotten')
    t.same([stray(error, true), stray(error, true)], ['contained', 'contained'])
    t.match(runs[0].signal.reason, { code: 'HANDLER_FAILED', cause: error })
    await t.rejects(runs[0].self.note('late'), { code: 'HANDLER_FAILED' })
    await world.sleep(100)
    t.same(await get().read(), ['failed forgotten'])
    t.match(faults(), /the task "job" of workers\("a"\) left an error unhandled: forgotten/)
    t.equal(members.faults.filter(({ message }) => message.includes('unhandled')).length, 1)
  })
})

t.test('an uncaught exception restarts a task once, and a second one fails it', async (t) => {
  await withWorkshop(1, async ({ world, script, runs, get }) => {
    script.onRun = ({ attempt }) =>
      setTimeout(containStrayError, 1_000, new Error(`in ${attempt}`), false)
    await get().start()
    await world.sleep(1_500)
    t.same([runs.map(({ signal }) => signal.aborted), await get().read()], [[true, false], []])
    await world.sleep(5_000)
    t.same([runs.length, await get().read()], [2, ['failed in 2']])
  })
})

t.test('a rejection that the application observes fails a task only on request', async (t) => {
  for (const containErrors of [undefined, true]) {
    const test = async (workshop: Workshop): Promise<void> => {
      const { world, runs, get, faults } = workshop
      const stray = await startLeaky(workshop)
      stray(new Error('forgotten'), true, true)
      runs[0].resolve('r')
      await world.sleep(100)
      t.same(await get().read(), [containErrors ? 'failed forgotten' : 'completed r'])
      t.match(faults(), 'left an error unhandled: forgotten')
    }
    await withWorkshop(1, test, { containErrors })
  }
})

t.test('after a run, a rejection is contained, but an exception is not', async (t) => {
  await withWorkshop(1, async (workshop) => {
    const { world, runs, get } = workshop
    const stray = await startLeaky(workshop)
    runs[0].resolve('r')
    await world.sleep(2_000)
    t.same([stray(new Error('a'), true), stray(new Error('b'), false)], ['contained', 'fatal'])
    t.same(await get().read(), ['completed r'])
  })
})

t.test('the errors that an abort causes do not end the process', async (t) => {
  await withWorkshop(1, async (workshop) => {
    const { members, world, runs, get } = workshop
    const stray = await startLeaky(workshop)
    const [{ signal, reject }] = runs
    let inListener!: typeof containStrayError
    signal.addEventListener('abort', () => {
      inListener = AsyncResource.bind(containStrayError)
      reject(signal.reason)
    })
    await get().stop()
    await world.sleep(10)
    t.same([stray(signal.reason, true), members.faults], ['contained', []])
    t.equal(inListener(new Error('a stream was destroyed'), false), 'contained')
    t.same(await get().read(), ['stopped'])
    await world.sleep(40_000)
    t.equal(members.faults.length, 1, 'a function that obeys its signal is not reported')
  })
})

t.test('without containErrors, a stray error of a task is fatal', async (t) => {
  const test = async (workshop: Workshop): Promise<void> => {
    t.equal((await startLeaky(workshop))(new Error('forgotten'), true), 'fatal')
  }
  await withWorkshop(1, test, { containErrors: false })
})

t.test('a stray error of the instance that provides the function is contained', async (t) => {
  const strays: (typeof containStrayError)[] = []
  class Leaky extends Entity {
    state = strays.push(AsyncResource.bind(containStrayError))
    job = new EntityTask(this, 'job', () => new Promise(() => {}))
    start() {
      this.job.start()
    }
  }
  await withMembers(1, async (members, world) => {
    await (await members.open('leaky', Leaky))[0].get('a').start()
    await world.until(() => strays.length > 1, 1_000)
    t.equal(strays[1](new Error('forgotten'), true), 'contained')
  })
})
