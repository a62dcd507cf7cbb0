// Leaves one of gyre's own promises unhandled, in the way that the argument names. Prints "survived"
// once the promise has been rejected and Node.js has reported that.
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { Entity, EntityTask, entities, memoryStore } from 'gyre/entities'

let finish
const finished = new Promise((resolve) => (finish = resolve))
const failLater = () => void workers.get('other').fail()

const TASKS = {
  'self after the end': ({ self, signal }) => {
    setTimeout(async () => {
      while (!signal.aborted) await sleep(5)
      void self.fail()
      finish()
    })
  },
  'self that throws': async ({ self }) => {
    void self.fail()
    await finished
  },
  'another entity from a task': async () => {
    failLater()
    await finished
  },
}

class Worker extends Entity {
  state = {}
  job = new EntityTask(this, 'job', (context, name) => TASKS[name](context))

  start(name) {
    if (name in TASKS) this.job.start(name)
    else setTimeout(failLater)
  }

  fail() {
    finish()
    throw new Error('the call has failed')
  }
}

const cluster = await joinCluster({ bind: '127.0.0.1:0' })
cluster.on('fault', () => {})
const workers = entities(cluster, 'workers', Worker, { store: memoryStore(), ring: { slots: 4 } })
await workers.get('one').start(process.argv[2])
await finished
// This call is queued behind the forgotten call, and so responds after it.
await workers
  .get('other')
  .fail()
  .catch(() => {})
await sleep(50)
console.log('survived')
process.exit()
