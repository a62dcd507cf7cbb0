import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { sleep, withMembers } from '../members.js'
import { queueOn, range } from '../queues/queues.js'

/** Each kind opens a type whose work calls `work(member, key)`, and returns a function that starts work. */
const KINDS = {
  async jobs(members, work) {
    const [jobs] = range(3).map((at) => queueOn(members, at, (_, { key }) => work(at, key)))
    await jobs.ring.settled()
    return (key) => jobs.get(key).add(0)
  },
  async 'tasks on their owners'(members, work) {
    class Mail extends Entity {
      state = {}
      task = new EntityTask(
        this,
        'send',
        ({ env, key }) => work(env.id, key),
        () => {},
        { retries: 20 },
      )
      post() {
        this.task.start()
      }
    }
    const [mails] = await members.open('mails', Mail)
    return (key) => mails.get(key).post()
  },
}

/** Calls `each` once per second, and returns the members that any status has blamed meanwhile. */
async function blamedDuring({ clusters }, seconds, each = (_second): unknown => {}) {
  const blamed = new Set()
  for (const second of range(seconds)) {
    await Promise.all([each(second), sleep(1_000)])
    if (second % 4 > 0) continue
    for (const { members } of clusters[second % 3].status().troubles)
      members.forEach((id) => blamed.add(id))
  }
  return [...blamed]
}

for (const [kind, open] of Object.entries(KINDS)) {
  t.test(`a member is blamed for ${kind} that fail only there, until it recovers`, async (t) => {
    await withMembers(3, async (members) => {
      let broken = 1
      const start = await open(members, (member) => member === broken && null.x)
      const traffic = (prefix) => (second) =>
        Promise.all(range(3).map((n) => start(`${prefix} ${second} ${n}`)))
      t.same(await blamedDuring(members, 20, traffic('broken')), ['node-1'])
      broken = -1
      await blamedDuring(members, 30, traffic('recovering'))
      t.same(await blamedDuring(members, 3), [])
    })
  })

  t.test(`no member is blamed for ${kind} during an outage, or after it`, async (t) => {
    await withMembers(3, async (members) => {
      let isDown = true
      const start = await open(members, () => sleep(2_000).then(() => isDown && null.x))
      const each = (second) => ((isDown = second < 30), second < 40 && start(`key ${second}`))
      t.same(await blamedDuring(members, 70, each), [])
    })
  })

  t.test(`no member is blamed for ${kind} with a bad input, or after the repair`, async (t) => {
    await withMembers(3, async (members) => {
      let isBroken = true
      const start = await open(members, (_, key) => isBroken && key === 'bad' && null.x)
      for (const _ of range(kind === 'jobs' ? 25 : 1)) await start('bad')
      t.same(
        await blamedDuring(
          members,
          kind === 'jobs' ? 560 : 60,
          (second) => second % 100 === 0 && start('good'),
        ),
        [],
      )
      isBroken = false
      t.same(await blamedDuring(members, 80), [])
    })
  })
}
