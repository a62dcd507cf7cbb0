import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { sleep, withMembers } from '../members.js'

// Tests that nothing depends on a row that the store has returned but has not confirmed.

const alarms: number[] = []

class Reminder extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
  remind(delayMs: number): void {
    this.setAlarm(Date.now() + delayMs)
  }
  alarm(): void {
    alarms.push(this.state)
  }
}

t.beforeEach(() => void (alarms.length = 0))

t.test('a call whose commit has failed is acknowledged only after another write', async (t) => {
  await withMembers(1, async (members, world) => {
    const [reminders] = await members.open('reminders', Reminder)
    members.intercept.commit = async (real, _key, _etag, row) => {
      const isCommitted = await real()
      if (row !== undefined) throw new Error('the write was not replicated')
      return isCommitted
    }
    const call = reminders.get('a').add()
    t.equal(await Promise.race([call, world.sleep(5_000)]), undefined)
    members.intercept = {}
    t.equal(await call, 1)
  })
})

t.test('an alarm waits until the store has confirmed its loaded row', async (t) => {
  await withMembers(1, async (members, world) => {
    await members.open('reminders', Reminder)
    const record = '{"format":1,"version":1,"receipts":[],"alarm":{"at":1},"state":7}'
    members.intercept.commit = () => Promise.reject(new Error('the standby is unavailable'))
    await members.put('reminders', 'a', record, 1)
    await world.sleep(5_000)
    t.same(alarms, [])
    members.intercept = {}
    await world.sleep(5_000)
    t.same(alarms, [7])
  })
})

t.test('an alarm does not see the changes of a commit that fails', async (t) => {
  await withMembers(1, async (members, world) => {
    const [reminders] = await members.open('reminders', Reminder, { timeoutMs: 3_000 })
    await reminders.get('a').remind(100)
    members.intercept.commit = () => sleep(500).then(() => Promise.reject(new Error('lost')))
    await t.rejects(reminders.get('a').add(), { code: 'DEADLINE' })
    members.intercept = {}
    await world.sleep(3_000)
    t.same(alarms, [0])
  })
})
