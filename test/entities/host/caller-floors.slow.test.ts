import t from 'tap'
import { type Call, FLAG } from '../../../lib/entities/calls/call.js'
import { openTypes } from '../../../lib/entities/entity-type.js'
import { CallerFloors } from '../../../lib/entities/host/caller-floors.js'
import { Entity } from '../../../lib/entities/index.js'
import { type Members, keyOn, withMembers } from '../members.js'

class Room extends Entity<any> {
  state: string[] = []
  post(line: string): string {
    this.state.push(line)
    return `result of ${line}`
  }
  read(): string[] {
    return this.state
  }
  relay(key: string, line: string): Promise<string> {
    return this.env.rooms.get(key).post(line)
  }
}

const callOf = (caller: string, rootFloor: number, step = ''): Call => {
  return { caller, rootFloor, step } as Call
}

/** Opens the type, and returns two keys of member 0 with a function that lists the first one's results. */
async function openRooms(members: Members) {
  const rooms = await members.open('rooms', Room)
  const [key, other] = ['room', 'other'].map((prefix) => keyOn(rooms[0], prefix))
  const data = async (): Promise<string> => (await members.row('rooms', key))!.data
  const results = async () => (await data()).match(/(?<=result of )\w+/g)?.sort()
  return { rooms, key, other, data, results }
}

t.test('a write discards the results that other callers have finished with', (t) => {
  return withMembers(4, async (members) => {
    const { rooms, key, other, data, results } = await openRooms(members)
    await rooms[1].get(key).post('finished')
    await rooms[2].get(key).post('silent')
    await rooms[3].get(other).relay(key, 'nested')
    for (const at of [1, 3]) await rooms[at].get(other).read()
    await rooms[0].get(key).post('latest')
    t.same(await results(), ['latest', 'nested', 'silent'])
    t.equal(JSON.parse(await data()).receipts.length, 4, 'the entries stay')
  })
})

t.test('an unfinished call keeps its result, and a delayed attempt does not run', (t) => {
  return withMembers(2, async (members, world) => {
    const { rooms, key, other, results } = await openRooms(members)
    const { host } = openTypes(members.clusters[0]).get('rooms')!
    const admit = host['admit'].bind(host)
    const repeat = (call: Call): Promise<unknown> =>
      new Promise((settle) => {
        const attempt = { ...call, flags: FLAG.repeated | FLAG.inDoubt }
        world.node(0).run(() => host.serve(attempt, { settle }, 'node-1'))
      })
    const held = new Promise<[Call, () => void]>((resolve) => {
      host['admit'] = (request, call, attempt, from) => {
        host['admit'] = admit
        admit(
          request,
          call,
          { settle: (outcome) => resolve([call, () => attempt.settle(outcome)]) },
          from,
        )
      }
    })
    const posted = rooms[1].get(key).post('once')
    const [call, respond] = await held
    await rooms[1].get(other).read()
    await rooms[0].get(key).post('second')
    t.equal(await repeat(call), '"result of once"')

    respond()
    await posted
    await rooms[1].get(other).read()
    await rooms[0].get(key).post('third')
    t.same(await results(), ['third'])
    t.match(await repeat(call), { code: 'DEADLINE' })
    t.same(await rooms[0].get(key).read(), ['once', 'second', 'third'])
  })
})

t.test('only the outermost calls of transient callers raise a floor', async (t) => {
  const floors = new CallerFloors()
  const calls = [callOf('.a', 5), callOf('.a', 3), callOf('stored', 5), callOf('.b>', 5, 'step')]
  for (const call of calls) floors.note(call)
  t.same(
    calls.map(({ caller }) => floors.floorOf(caller)),
    [5, 5, 0, 0],
  )
})

t.test('the floors are bounded, and expire', async (t) => {
  const floors = new CallerFloors()
  const count = (): number => ids.filter((id) => floors.floorOf(id) > 0).length
  const ids = [...Array.from({ length: 3 * 4_096 }, (_, n) => `.${n}`), '.'.repeat(65)]
  floors.tick(0)
  for (const id of ids) floors.note(callOf(id, 1))
  t.equal(count(), 2 * 4_096)
  floors.tick(599_999)
  floors.tick(600_000)
  t.equal(count(), 4_096)
  floors.note(callOf('.0', 2))
  floors.tick(1_200_000)
  t.same([count(), floors.floorOf('.0')], [1, 2])
})
