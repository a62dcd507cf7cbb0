import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { never, withMembers } from '../members.js'

class Job extends Entity {
  state = {}
  run = new EntityTask(this, 'run', never)
  submit() {
    this.run.start()
  }
}

t.test('stored tasks are listed', async (t) => {
  await withMembers(2, async (members) => {
    const [jobs] = await members.open('jobs', Job, { taskGroup: (key) => key[0] })
    for (const key of ['a1', 'b1']) await jobs.get(key).submit()
    const keys: string[] = []
    for await (const { key } of jobs.tasks.list({ group: 'a' })) keys.push(key)
    t.same(keys, ['a1'])
  })
})
