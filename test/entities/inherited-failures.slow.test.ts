import t from 'tap'
import { Entity, EntityTask } from '../../lib/entities/index.js'
import { keyOn, withMembers } from './members.js'

class Invoice extends Entity {
  state = {}
  mail = new EntityTask(
    this,
    'mail',
    ({ env }) => env.work(),
    () => {},
    { retries: 100 },
  )
  print = new EntityTask(
    this,
    'print',
    () => {},
    () => this.env.work(),
  )
  file = new EntityTask(this, 'file', ({ env }) => env.work())
  begin(what) {
    if (what === 'alarm') this.setAlarm(Date.now())
    else this[what].start()
  }
  alarm() {
    this.env.work()
  }
}

const CODES = {
  alarm: 'ALARMS_FAILING',
  mail: 'TASKS_FAILING',
  print: 'TASKS_STUCK',
  file: 'TASKS_FAILED',
}

for (const [what, code] of Object.entries(CODES)) {
  t.test(`${code} outlasts the move of its entity, and ends with the repair`, async (t) => {
    await withMembers(2, async (members, world) => {
      let isDown = true
      const work = () => {
        if (isDown) throw new Error('the service is down')
      }
      const types = await members.open('invoices', Invoice, { env: { work } })
      const key = keyOn(types[1])
      const codes = () => members.clusters[0].status().troubles.map((one) => one.code)
      await types[0].get(key).begin(what)
      await world.sleep(85_000)
      t.same(codes(), [code])
      members.clusters[1].setTraits({ weight: 0 })
      const silentSeconds = []
      for (let second = 1; second <= 120; second++) {
        await world.sleep(1_000)
        if (!codes().includes(code)) silentSeconds.push(second)
      }
      t.ok(types[0].ring.owns(key))
      t.same(
        silentSeconds.filter((second) => second > 2),
        [],
      )
      isDown = false
      await types[0].tasks.retry()
      await world.sleep(80_000)
      t.same(codes(), [])
    })
  })
}
