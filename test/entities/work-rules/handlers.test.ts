import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { keyOn, withMembers } from '../members.js'
import { queueOn, range } from '../queues/queues.js'

const BODY = Uint8Array.of(1)

/** Each function makes the second member call `handler`, and returns a function that sends one message. */
const HANDLERS = {
  request({ clusters: [client, server] }, handler) {
    server.handle('topic', handler)
    return () => client.request(server.id, 'topic', BODY)
  },
  'one-way message'({ clusters: [client, server] }, handler) {
    server.handle('topic', handler)
    return () => client.send(server.id, 'topic', BODY)
  },
  'ordered message'({ clusters: [client, server] }, handler) {
    const sender = client.orderedSender(server.id, 'topic')
    server.handle('topic', handler)
    return () => sender.send(BODY)
  },
  async route({ clusters }, handler) {
    const rings = clusters.map((cluster) => cluster.ring('ring', { slots: 8 }))
    const [route] = rings.map((ring) => ring.route('route'))
    for (const ring of rings) ring.route('route').handle(handler)
    await Promise.all(rings.map((ring) => ring.settled()))
    return () => route.forward(keyOn({ ring: rings[1] }), 1)
  },
  async 'job of another member'(members, handler) {
    const jobs = queueOn(members, 0, () => members.world.sleep(5_000), { maxTasks: 1 })
    await queueOn(members, 1, handler).ring.settled()
    return (at: number) => jobs.get(keyOn(jobs, `${at}-`)).add(at)
  },
}

for (const [kind, open] of Object.entries(HANDLERS)) {
  t.test(`the handler of each ${kind} starts in a clean async context`, (t) =>
    withMembers(2, async (members, world) => {
      const user = new AsyncLocalStorage<string>()
      const inherited: unknown[] = []
      const send = await open(members, () => {
        inherited.push(user.getStore())
        user.enterWith('ann')
      })
      await Promise.all(range(20).map(send))
      await world.until(() => inherited.length >= 19, 2_000)
      t.same(inherited.filter(Boolean), [])
    }),
  )
}
