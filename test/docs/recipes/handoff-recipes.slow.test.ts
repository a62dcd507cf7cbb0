import { createServer } from 'node:http'
import t from 'tap'
import { httpOnRing, ownOf } from '../../../lib/adapters/http/index.js'
import { failuresDuring, leaveAndExit, query } from '../../cluster/rings/slow-code.js'
import { withSlowRing } from '../../cluster/rings/slow-ring.js'
import { printed } from '../blocks.js'

const options = { slowestMs: undefined }
const randomUUID = () => `${Math.random()}`

t.test("the guide's newId() creates no session in a slot whose state has been sent", (t) => {
  const code = printed('docs/guides/http.md', 'const newId').replaceAll(/^import .*/gm, '')
  const setUp = (ring) => {
    const newId = new Function('users', 'randomUUID', 'ownOf', `${code}return newId`)(
      ring,
      randomUUID,
      ownOf,
    )
    const present = new Set()
    ring.carry({
      release: ({ slot }) => (present.delete(slot), query(100)),
      acquire: ({ slot }) => void present.add(slot),
    })
    const logIn = (request, response) => response.end(`${present.has(ring.slotOf(newId(request)))}`)
    createServer(httpOnRing(ring, { keyOf: randomUUID }, logIn)).listen(80)
  }
  return withSlowRing({ options: { ...options, slots: 64 }, setUp }, async ({ world }) => {
    const outcomes = new Set()
    const logIn = async () => outcomes.add(await (await fetch('http://node-1/')).text())
    t.same(await failuresDuring(leaveAndExit(world, 0), 5, logIn), [])
    t.same([...outcomes], ['true'])
  })
})

t.test("the guide's worker keeps its client open for the handlers of a moving slot", (t) => {
  const code = printed('docs/guides/background-jobs.md', 'openSlotClient')
  const open = new Set()
  const openSlotClient = () => {
    const client = { close: () => open.delete(client) }
    open.add(client)
    return client
  }
  const outcomes = new Set()
  const setUp = (ring) => {
    const clients = new Function('cluster', 'openSlotClient', `${code}return clients`)(
      { ring: () => ring },
      openSlotClient,
    )
    const route = ring.route('use')
    route.handle(async ({ own }) => {
      const client = clients.get(own.slot)
      await query(500)
      outcomes.add(open.has(client))
    })
    return route
  }
  return withSlowRing({ options, setUp }, async ({ world, parts }) => {
    const left = world.sleep(1_000).then(() => leaveAndExit(world, 0))
    t.same(await failuresDuring(left, 10, (count) => parts[1].forward(count, 0)), [])
    t.same([[...outcomes], open.size], [[true], 16])
  })
})
