import t from 'tap'
import { Entity, EntityTask, testEntity } from '../../../../lib/entities/index.js'
import { type Members, keyOn, sleep, withMembers } from '../../members.js'

let isDown = true
let sent: string[] = []

async function deliver({ signal }: { signal: AbortSignal }, text: string): Promise<void> {
  await sleep(500)
  signal.throwIfAborted()
  if (isDown) throw new Error('the mail server is down')
  sent.push(text.trim())
}

class User extends Entity {
  state = { alarms: 0 }
  mail = new EntityTask(this, 'mail', deliver)
  handled = new EntityTask(this, 'handled', deliver, () => {})
  brief = new EntityTask(this, 'brief', deliver, undefined, { keepFailedMs: 5_000 })
  start(task: 'mail' | 'handled' | 'brief', text: string): void {
    this[task].start(text)
  }
  replace(text: string): void {
    this.mail.stop()
    this.mail.start(text)
  }
  remind(ms: number): void {
    this.setAlarm(Date.now() + ms)
  }
  alarm(): void {
    this.state.alarms++
  }
}

async function openScene(members: Members) {
  const all = await members.open('users', User)
  const [users, key] = [all[0], keyOn(all.at(-1)!)]
  isDown = true
  sent = []
  return {
    users,
    key,
    user: users.get(key),
    kept: async () => (await users.inspect(key)).failedTasks?.map(({ name }) => name),
    isReported: () =>
      members.clusters[0].status().troubles.some((one) => one.code === 'TASKS_FAILED'),
    replacements: () =>
      members.faults.filter(({ message }) => /no longer be retried/.test(message)),
  }
}

t.test('a failed task is kept whole, and reported by each owner until it is retried', async (t) => {
  await withMembers(2, async (members) => {
    const { users, key, user, kept, isReported } = await openScene(members)
    await user.start('mail', 'receipt'.padEnd(300_000))
    await sleep(3_000)
    t.same([await kept(), isReported()], [['mail'], true])
    t.equal((await users.inspect(key)).failedTasks?.[0].expiresAt, undefined)
    await members.clusters[1].leave()
    await sleep(5_000)
    t.ok(isReported(), 'the next owner finds the task without a call')
    await users.repair(key, { action: 'replace', state: { alarms: 0 }, overwrite: true })
    t.ok(isReported(), 'another repair does not hide the task')
    await user.remind(100_000)
    await sleep(100_100)
    t.same((await users.inspect(key)).state, { alarms: 1 }, 'the task does not hide an alarm')
    isDown = false
    await users.tasks.retry()
    await sleep(2_000)
    t.same([sent, await kept(), isReported()], [['receipt'], undefined, false])
  })
})

t.test('a kept task is rarely verified, and stays reported until it is cancelled', async (t) => {
  await withMembers(1, async (members) => {
    const { users, key, user, kept, isReported } = await openScene(members)
    await user.start('mail', 'receipt')
    await sleep(200_000)
    let commits = 0
    members.intercept.commit = (real, written) => ((commits += Number(written === key)), real())
    await sleep(1_500_000)
    t.ok(isReported() && commits >= 1 && commits <= 3, `${commits} verifications`)
    t.same(await users.repair(key, { action: 'cancel', target: 'tasks' }), { changed: true })
    t.same([await kept(), isReported()], [undefined, false])
    t.equal((await members.row('users', key))?.wakeAt === 0, false)
  })
})

t.test('a callback or keepFailedMs decides how long a failed task is kept', async (t) => {
  await withMembers(1, async (members) => {
    const { user, kept, isReported } = await openScene(members)
    await Promise.all([user.start('handled', 'a'), user.start('brief', 'b')])
    await sleep(2_000)
    t.same([await kept(), isReported()], [['brief'], false])
    await sleep(5_000)
    t.equal(await kept(), undefined)
  })
})

t.test('a start that replaces a failed task emits a fault', async (t) => {
  await withMembers(1, async (members) => {
    const { user, kept, replacements } = await openScene(members)
    await user.start('mail', 'receipt')
    await sleep(2_000)
    isDown = false
    await user.start('mail', 'shipped')
    await sleep(2_000)
    await user.start('mail', 'delivered')
    await sleep(2_000)
    t.same([sent, await kept(), replacements().length], [['shipped', 'delivered'], undefined, 1])
    t.match(replacements()[0].message, /the task "mail" again.* "the mail server is down"/)
  })
})

t.test('a start also emits the fault if the failed task has not been kept yet', async (t) => {
  await withMembers(1, async (members) => {
    const { user, replacements } = await openScene(members)
    let started: Promise<void> | undefined
    members.intercept.commit = async (real, _key, _etag, row) => {
      if (row?.data.includes('"failed"') && started === undefined) {
        started = user.start('mail', 'shipped')
        await sleep(10)
      }
      return real()
    }
    await user.start('mail', 'receipt')
    await sleep(2_000)
    t.equal(replacements().length, 1)
  })
})

t.test('a running task without a callback is not replaced by other arguments', async (t) => {
  const user = testEntity(User)
  await user.stub.start('mail', 'receipt')
  await t.rejects(user.stub.start('mail', 'shipped'), {
    code: 'BAD_OPTION',
    message: /cannot start the task "mail", because it is still running with other arguments/,
  })
  await user.stub.start('mail', 'receipt')
  t.same(user.tasks, [{ name: 'mail', args: ['receipt'] }])
  await user.stub.replace('shipped')
  await user.stub.start('handled', 'a')
  await user.stub.start('handled', 'b')
  t.same(
    user.tasks.map(({ args }) => args[0]),
    ['shipped', 'b'],
  )
})
