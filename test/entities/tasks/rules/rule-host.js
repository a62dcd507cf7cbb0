// A host of a job service on PostgreSQL. It reports each start of a task to its parent process.
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { Entity, EntityTask, entities } from 'gyre/entities'
import { observe } from 'gyre/observe'
import { postgresStore } from 'gyre/postgres'
import pg from 'pg'

const { id, url, seeds, tokenFile } = JSON.parse(process.argv[2])

async function work({ key }) {
  process.send({ key, startedAt: Date.now() })
  await sleep(100)
}

class Hook extends Entity {
  state = { ends: 0 }
  deliver = new EntityTask(this, 'deliver', work, () => this.state.ends++, { runOn: 'any' })
  submit() {
    this.deliver.start()
  }
}

const pool = new pg.Pool({ connectionString: url, max: 4 })
const cluster = await joinCluster({ id, bind: '127.0.0.1:0', seeds })
const taskGroup = (key) => key.split('/')[0]
const store = postgresStore({ pool })
const hooks = entities(cluster, 'hooks', Hook, { store, taskGroup, maxTasks: 5 })
const admin = await observe(cluster, { tokenFile }).listen()

process.on('disconnect', () => process.exit())
process.on('message', async ({ group, count }) => {
  let next = 0
  const submit = async () => {
    while (next < count) await hooks.get(`${group}/${next++}`).submit()
  }
  await Promise.all(Array.from({ length: 200 }, submit))
  process.send({ isDone: true })
})
process.send({ admin, endpoint: cluster.self.endpoint })
