import { AsyncResource } from 'node:async_hooks'
import t from 'tap'
import { Entity, outsideTurn } from '../../../lib/entities/index.js'
import { containStrayError } from '../../../lib/entities/internal.js'
import { errorOf, sleep, withMembers } from '../members.js'

let script: (self: any, ...args: any[]) => unknown
class Thing extends Entity<any> {
  state = 0
  run(...args: unknown[]) {
    return script(this, ...args) as any
  }
  add(amount = 1) {
    return (this.state += amount)
  }
  alarm() {}
}

t.test('a stray error rolls back a running turn, whose later calls are rejected', async (t) => {
  await withMembers(1, async (members, world) => {
    const [things] = await members.open('things', Thing)
    const seen: unknown[] = []
    script = async (self) => {
      self.state++
      await sleep(1)
      const error = new Error('forgotten')
      seen.push(containStrayError(error, false), containStrayError(error, false))
      self.setAlarm(0)
      seen.push(self.signal.aborted, (await errorOf(things.get('b').add())).code)
    }
    await t.rejects(things.get('a').run(), { message: 'forgotten' })
    await world.sleep(10)
    t.same(seen, ['contained', 'contained', true, 'HANDLER_FAILED'])
    t.same([await things.get('a').add(), await things.get('b').add()], [1, 1])
    t.equal(members.faults.length, 1)
    t.match(
      members.faults[0].message,
      /things\("a"\)\.run\(\) left an error unhandled and was rolled/,
    )
  })
})

t.test(
  'a rejection that the application observes is reported, and rolls nothing back',
  async (t) => {
    await withMembers(1, async (members) => {
      const [things] = await members.open('things', Thing)
      const [strict] = await members.open('strict', Thing, { containErrors: true })
      script = async (self, isThrownLater) => {
        await sleep(1)
        const error = new Error('forgotten')
        containStrayError(error, true, true)
        containStrayError(error, true, true)
        if (isThrownLater) containStrayError(error, false)
        return ++self.state
      }
      t.equal(await things.get('a').run(false), 1)
      t.equal(members.faults.length, 1)
      t.match(members.faults[0].message, 'left an error unhandled and continued: forgotten')
      await t.rejects(
        things.get('a').run(true),
        { message: 'forgotten' },
        'unless it is also thrown',
      )
      await t.rejects(
        strict.get('a').run(false),
        { message: 'forgotten' },
        'unless the option is set',
      )
      t.same([await things.get('a').add(0), await strict.get('a').add(0)], [1, 0])
    })
  },
)

t.test('after its turn, a rejection is contained, but an exception is not', async (t) => {
  await withMembers(1, async (members, world) => {
    const [things] = await members.open('things', Thing)
    const [exposed] = await members.open('exposed', Thing, { containErrors: false })
    let late!: typeof containStrayError
    script = (self) => void (self.state++, (late = AsyncResource.bind(containStrayError)))
    await things.get('a').run()
    t.same([late(new Error('a'), true), late(new Error('b'), false)], ['contained', 'fatal'])
    t.equal(await things.get('a').add(), 2, 'the turn stays committed')
    await exposed.get('a').run()
    t.equal(late(new Error('c'), true), 'fatal')
    await world.sleep(1)
    t.same(
      members.faults.map(({ cause }) => (cause as Error).message),
      ['a'],
    )
    t.throws(() => members.openOn(0, 'bad', Thing, { containErrors: 1 as any }), {
      code: 'BAD_OPTION',
    })
  })
})

t.test('code that outlives its turn has no effect and receives no error', async (t) => {
  await withMembers(1, async (members, world) => {
    const [things] = await members.open('things', Thing)
    let [escaped, sender]: any[] = []
    script = (self) => void ([escaped, sender] = [self, self.send(things, 'b')])
    await things.get('a').add()
    await things.get('a').run()
    escaped.broadcast(1)
    escaped.setAlarm('invalid')
    escaped.destroy()
    sender.add()
    ;(await escaped.send(undefined, '')).add()
    await world.sleep(100)
    t.same([await things.get('a').add(), await things.get('b').add()], [2, 1])
    t.equal(members.faults.length, 1, 'one fault is emitted for each turn')
    t.match(members.faults[0].message, /^broadcast was called after things\("a"\)\.run\(\) had/)
  })
})

t.test('calls from outsideTurn are not nested, and their errors are not contained', async (t) => {
  await withMembers(1, async (members) => {
    const [things] = await members.open('things', Thing)
    let own!: Promise<number>
    script = () => {
      return outsideTurn(() => {
        own = things.get('a').add()
        return containStrayError(new Error('shared'), true) ?? 'not contained'
      })
    }
    t.equal(await things.get('a').run(), 'not contained')
    t.equal(await own, 1, 'a call to the same entity is not a cycle')
  })
})

t.test(
  'a slow call does not make a shared entity retain the receipts of other calls',
  async (t) => {
    await withMembers(1, async (members) => {
      const [things] = await members.open('things', Thing)
      script = async (_, ms) => void (await things.get('shared').add(), ms && (await sleep(ms)))
      const slow = things.get('slow').run(20_000)
      for (let round = 0; round < 30; round++) {
        await Promise.all(Array.from({ length: 50 }, (_, i) => things.get(`k${i}`).run(0)))
      }
      const { receipts } = JSON.parse((await members.row('things', 'shared'))!.data)
      t.ok(receipts[0][3].length < 150)
      await slow
      t.equal(await things.get('shared').add(0), 1_501)
    })
  },
)
