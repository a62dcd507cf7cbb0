import t from 'tap'
import { SocketTurns } from '../../../../lib/entities/sockets/socket-turns.js'
import { sleep } from '../../members.js'
import { type Workshop, withWorkshop } from '../workshop.js'

/** Connects a socket to the entity "a", and returns the list of what the socket receives. */
async function connect({ types: [type] }: Workshop, data?: string): Promise<unknown[]> {
  const received: unknown[] = []
  let isOpen = true
  const write = (bytes: Uint8Array, isBinary: boolean): void => {
    if (isOpen) received.push(isBinary ? [...bytes] : String(bytes))
  }
  const connection = { id: 'id', data, write, close: () => (isOpen = false) }
  const event = { connection, method: 'onConnect', args: [] } as const
  await type.ring.run('a', (own) => new SocketTurns(type).run('a', event, own))
  return received
}

t.test('a broadcast is immediate, is not stored, and is dropped after a stop', async (t) => {
  await withWorkshop(1, async (workshop) => {
    const { members, runs, get } = workshop
    const received = await connect(workshop)
    await get().start()
    const { writes } = members
    runs[0].broadcast('text')
    runs[0].broadcast(Uint8Array.of(1))
    t.same([received, members.writes], [['hello', 'text', [1]], writes])
    t.throws(() => runs[0].broadcast(1 as never), { code: 'BAD_VALUE' })
    await get().stop()
    runs[0].broadcast('late')
    t.equal(received.length, 3)
  })
})

t.test('a client that connects in the middle receives each message once, in order', async (t) => {
  await withWorkshop(1, async (workshop) => {
    const { members, world, script, get } = workshop
    const tokens = Array.from({ length: 40 }, (_, at) => `${at}`)
    members.intercept.commit = (real) => sleep(30).then(real)
    script.onRun = async ({ broadcast }) => {
      for (const token of tokens) await sleep(10).then(() => broadcast(token))
    }
    await get().start()
    await world.sleep(50)
    const [replayed, live, unwelcome] = await Promise.all(
      ['replay', 'live', 'unwelcome'].map((data) => connect(workshop, data)),
    )
    await world.sleep(500)
    t.same(replayed, ['hello', ...tokens])
    t.ok(live.length > 5 && live.length < 30)
    t.same(live, ['hello', ...tokens.slice(1 - live.length)])
    t.same(unwelcome, ['hello'], 'a socket receives nothing while onConnect decides about it')
  })
})

t.test('the replay has all messages of the current run, and no others', async (t) => {
  await withWorkshop(1, async (workshop) => {
    const { runs, get } = workshop
    await get().startOther()
    await get().start()
    for (const { broadcast } of runs) broadcast('unrelated')
    await get().start()
    t.same(await connect(workshop), ['hello'])
    const reused = Uint8Array.of(1)
    runs[2].broadcast(reused)
    reused[0] = 2
    for (let at = 0; at < 10_000; at++) runs[2].broadcast(`${at}`)
    const small = await connect(workshop)
    t.same([small.length, ...small.slice(1, 3), small.at(-1)], [10_002, [1], '0', '9999'])
  })
})
