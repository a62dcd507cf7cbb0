import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { SocketTurns } from '../../../lib/entities/sockets/socket-turns.js'
import { BLOCKS } from '../../docs/blocks.js'
import { withMembers } from '../members.js'

/** Evaluates a class exactly as docs/guides/entities.md prints it. */
function classFromGuide(name: string): new () => any {
  const { code } = BLOCKS.find((block) => block.code.includes(`class ${name} extends`))!
  const source = code.slice(code.indexOf('\n'), code.lastIndexOf('\n}\n') + 2)
  return new Function('Entity', 'EntityTask', `${source}\nreturn ${name}`)(Entity, EntityTask)
}

t.test('the recipe runs several schedules on one alarm', async (t) => {
  await withMembers(1, async (members, world) => {
    const [type] = await members.open('reminders', classFromGuide('Reminders'))
    const stub: any = type.get('ann')
    const now = Date.now()
    await stub.schedule('repeated', now + 1_000, 3_000)
    for (const name of ['one', 'two', 'cancelled']) await stub.schedule(name, now + 2_000)
    await stub.cancel('cancelled')
    await world.sleep(5_000)
    const { state } = (await type.inspect('ann')) as any
    t.same(state.log, ['repeated', 'one', 'two', 'repeated'])
  })
})

t.test('the recipe for presence keeps only the users who reconnect after a crash', async (t) => {
  await withMembers(2, async (members, world) => {
    const types = await members.open('lobbies', classFromGuide('Lobby'))
    const owner = types.findIndex(({ ring }) => ring.owns('a'))
    const connect = (index: number, name: string): Promise<unknown> => {
      const connection = { id: name, data: name, write() {}, close() {} }
      const event = { connection, method: 'onConnect', args: [] } as const
      return types[index].ring.run('a', (own) => new SocketTurns(types[index]).run('a', event, own))
    }
    const names = async (): Promise<string[]> => {
      const { state } = (await types[1 - owner].inspect('a')) as any
      return state.users.map(({ name }: any) => name).toSorted()
    }
    for (const name of ['ann', 'bob']) await connect(owner, name)
    await world.sleep(7_000)
    world.kill(owner)
    await world.sleep(8_000)
    t.same(await names(), ['ann', 'bob'])
    await connect(1 - owner, 'ann')
    await world.sleep(20_000)
    t.same(await names(), ['ann'])
  })
})

t.test(
  'the recipe for priorities lets urgent jobs overtake a backlog, across a kill',
  async (t) => {
    class Job extends Entity {
      state = {}
      run = new EntityTask(
        this,
        'run',
        ({ env, key }) => env.work(key),
        () => {},
        { runOn: 'any' },
      )
      submit() {
        this.run.start()
      }
    }
    async function countOvertakingBulkJobs(taskGroup) {
      const starts = []
      await withMembers(3, async (members, world) => {
        const env = { work: (key) => (starts.push(key), world.sleep(1_000)) }
        const [jobs] = await members.open('jobs', Job, { env, maxTasks: 4, taskGroup })
        const submit = (level, length) => {
          return Promise.all(Array.from({ length }, (_, i) => jobs.get(`${level}/${i}`).submit()))
        }
        await submit('bulk', 200)
        await submit('urgent', 60)
        starts.length = 0
        await world.sleep(2_000)
        world.kill(2)
        const urgent = () => new Set(starts.filter((key) => key.startsWith('urgent/'))).size
        await world.until(() => urgent() === 60, 60_000)
      })
      return starts.filter((key) => key.startsWith('bulk/')).length
    }
    const { code } = BLOCKS.find((block) => block.code.startsWith('const taskGroup'))
    const withRecipe = await countOvertakingBulkJobs(new Function(`${code}return taskGroup`)())
    t.ok(withRecipe < 20, `${withRecipe} bulk jobs started before the last urgent job`)
    t.ok((await countOvertakingBulkJobs(undefined)) > 150, 'without groups, nearly all do')
  },
)
