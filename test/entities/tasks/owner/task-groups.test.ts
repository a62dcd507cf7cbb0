import t from 'tap'
import { withRunners } from '../remote-run.js'

t.test('a task that is stopped on another member no longer counts against its group', async (t) => {
  const taskGroup = (key: string): string => key.split('-')[0]
  await withRunners(
    2,
    async ({ world, runs, get, fill, startOn }) => {
      await fill(0)
      await get(await startOn(0, 'ann-stopped')).stop()
      runs[0].resolve()
      await world.sleep(200)
      const filler = await fill(1)
      for (const name of ['ann-next', 'bob-later']) await startOn(0, name)
      filler.resolve()
      await world.sleep(200)
      t.same(
        runs.map(({ env, args }) => [env.id, args[0]]),
        [
          [1, 'ann-stopped'],
          [1, 'ann-next'],
        ],
      )
    },
    { taskGroup },
  )
})
