import t from 'tap'
import { type Entities, Entity } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, type World, errorOf, keyOn, sleep, withMembers } from '../members.js'

// Tests that pauses, timeouts and shutdowns neither repeat the effect of a call nor fail it needlessly.

const FREEZE_MS = 720_000

interface Env {
  readonly id: number
  readonly logs: Entities<Log>
  readonly others: Entities<Log>
}

/** The number of times that a method will still be slow or throw after its nested call, or throw before it. */
const script = { slow: 0, throws: 0, throwsFirst: 0 }

class Log extends Entity<Env> {
  state: string[] = []
  add(entry: string): number {
    return this.state.push(entry)
  }
  read(): string[] {
    return this.state
  }
  remove(): void {
    this.destroy()
  }
  async relay(key: string, delayMs = 0): Promise<number> {
    await sleep(delayMs)
    return this.env.others.get(key).add('relayed')
  }
  async relayOrGiveUp(key: string, delayMs: number): Promise<number> {
    return this.relay(key, delayMs).catch(() => this.add('gave up'))
  }
  remind(): void {
    this.setAlarm(Date.now())
  }
  async alarm(): Promise<void> {
    if (script.slow <= 0 && script.throwsFirst-- > 0) throw new Error('the alarm has failed')
    await this.relay('target')
    if (script.slow-- > 0) await sleep(12_000)
    if (script.throws-- > 0) throw new Error('the alarm has failed')
    this.add('rang')
  }
}

t.beforeEach(() => void Object.assign(script, { slow: 0, throws: 0, throwsFirst: 0 }))

type Body = (
  members: Members,
  world: World,
  types: Record<'logs' | 'others', Entities<Log>[]>,
) => Promise<void>

function withLogs(nodes: number, body: Body, options: object = {}): Promise<void> {
  return simulate({ nodes, seed: 1, limitMs: 3 * FREEZE_MS }, async (world) => {
    const members = new Members(world, await world.joinAll())
    const logs = await members.open('logs', Log, options)
    const others = await members.open('others', Log, options)
    await body(members, world, { logs, others })
  })
}

/** Applies the next write to `key`, and freezes a member instead of confirming the write. */
function freezeAfterWrite(members: Members, key: string, index: number): void {
  members.intercept.commit = async (real, written, _etag, row) => {
    const isCommitted = await real()
    if (written !== key || row === undefined) return isCommitted
    members.intercept = {}
    members.world.freeze(index, FREEZE_MS)
    await sleep(1)
    throw new Error('the connection was reset')
  }
}

for (const owner of [0, 1]) {
  const whose = owner === 0 ? 'its own entity' : "another member's entity"
  t.test(`a caller that is frozen for 12 minutes does not repeat a call to ${whose}`, async (t) => {
    await withLogs(3, async (members, world, { logs }) => {
      const key = keyOn(logs[owner])
      freezeAfterWrite(members, key, 0)
      const call = errorOf(logs[0].get(key).add('paid'))
      await world.sleep(FREEZE_MS - 10_000)
      await logs[2].get(key).add('expires the receipt')
      t.match(await call, { code: 'CALL_LOST', message: /may or may not have taken effect/ })
      t.equal(await logs[0].get(key).add('later'), 3, 'its clock is behind, but new calls work')
    })
  })
}

t.test('a frozen caller receives its result if the receipt still exists', async (t) => {
  await withLogs(2, async (members, _world, { logs }) => {
    const key = keyOn(logs[1])
    freezeAfterWrite(members, key, 0)
    t.equal(await logs[0].get(key).add('paid'), 1)
  })
})

t.test('a frozen caller does not repeat a call to an entity whose row was deleted', async (t) => {
  await withLogs(2, async (members, world, { logs }) => {
    const key = keyOn(logs[1])
    await logs[0].get(key).read()
    freezeAfterWrite(members, key, 0)
    const call = errorOf(logs[0].get(key).add('paid'))
    await world.sleep(30_000)
    await logs[1].get(key).remove()
    t.match(await call, { code: 'CALL_LOST' })
    t.equal(await members.row('logs', key), undefined)
  })
})

t.test('a frozen owner does not run a call that has finished on another member', async (t) => {
  await withLogs(3, async (members, world, { logs }) => {
    const key = keyOn(logs[0])
    members.intercept.load = async (real) => {
      members.intercept = {}
      world.freeze(0, FREEZE_MS)
      await sleep(1)
      return real()
    }
    t.equal(await logs[1].get(key).add('paid'), 1)
    await world.sleep(FREEZE_MS - 60_000)
    await logs[2].get(key).add('other')
    await world.sleep(120_000)
    t.same(await logs[2].get(key).read(), ['paid', 'other'])
  })
})

for (const moment of ['before', 'after']) {
  t.test(`an owner that is frozen ${moment} a nested call does not repeat it`, async (t) => {
    await withLogs(3, async (members, world, { logs, others }) => {
      const [key, target] = [keyOn(logs[0]), keyOn(others[1], 'target')]
      await logs[2].get(key).add('keeps the row from being deleted')
      if (moment === 'after') freezeAfterWrite(members, target, 0)
      else {
        members.intercept.commit = async (real) => {
          members.intercept = {}
          const isCurrent = await real()
          world.freeze(0, FREEZE_MS)
          return sleep(1).then(() => isCurrent)
        }
      }
      t.equal(await logs[2].get(key).relay(target), 1)
      await world.sleep(FREEZE_MS - 60_000)
      await others[2].get(target).add('other')
      await world.sleep(120_000)
      t.same(await others[2].get(target).read(), ['relayed', 'other'])
    })
  })
}

t.test('calls and nested calls work on a member whose clock is an hour behind', async (t) => {
  await withLogs(2, async (_members, world, { logs, others }) => {
    const [key, target] = [keyOn(logs[0]), keyOn(others[1])]
    world.stepClock(0, -3_600)
    t.equal(await logs[0].get(key).relay(target), 1)
    t.equal(await logs[0].get(keyOn(logs[1])).add('new'), 1)
  })
})

t.test('an alarm that times out does not repeat its nested call', async (t) => {
  const body: Body = async (members, world, { logs, others }) => {
    let failing = 'target'
    // The nested call is applied, but cannot be confirmed until the alarm has timed out.
    members.intercept.commit = async (real, key) => {
      const isCommitted = await real()
      if (key === failing) throw new Error('the connection was reset')
      return isCommitted
    }
    await logs[0].get('a').remind()
    await world.sleep(3_500)
    failing = ''
    script.slow = 1
    // Later messages and alarms must not cause the receipt to be discarded.
    await logs[0].get('b').remind()
    await world.sleep(20_000)
    t.same([await logs[0].get('a').read(), await logs[0].get('b').read()], [['rang'], ['rang']])
    t.same(
      await others[0].get('target').read(),
      ['relayed', 'relayed'],
      'the nested call runs once for each alarm',
    )
  }
  await withLogs(1, body, { timeoutMs: 3_000 })
})

t.test('an alarm that throws does not repeat the change of its nested call', async (t) => {
  await withLogs(1, async (_members, world, { logs, others }) => {
    script.throws = 1
    await logs[0].get('a').remind()
    await world.sleep(5_000)
    t.same(await others[0].get('target').read(), ['relayed'])
  })
})

t.test('an alarm that throws before its nested call keeps the earlier receipts', async (t) => {
  const body: Body = async (_members, world, { logs, others }) => {
    Object.assign(script, { slow: 1, throwsFirst: 1 })
    await logs[0].get('a').remind()
    await world.sleep(10_000)
    t.same([script.throwsFirst, await logs[0].get('a').read()], [-1, ['rang']])
    t.same(await others[0].get('target').read(), ['relayed'])
  }
  await withLogs(1, body, { timeoutMs: 3_000 })
})

/** Keeps a leaving member's rings open, as a slow hook or the memory store's handover does. */
function leaveSlowly(members: Members, { ring }: Entities<Log>): Promise<void> {
  ring.beforeLeave(() => sleep(5_000))
  return members.world.node(0).run(() => members.clusters[0].leave())
}

const SHORT_DRAIN = { ring: { slots: 16, drainMs: 100 } }

for (const method of ['relay', 'relayOrGiveUp'] as const) {
  t.test(
    `a shutdown that cancels a nested call does not affect the result of ${method}`,
    async (t) => {
      const body: Body = async (members, world, { logs, others }) => {
        const key = keyOn(logs[0])
        const call = logs[1].get(key)[method]('target', 2_000)
        await world.sleep(100)
        const leaving = leaveSlowly(members, logs[0])
        t.equal(await call, 1)
        t.same(await others[1].get('target').read(), ['relayed'])
        t.same(await logs[1].get(key).read(), [])
        await leaving
      }
      await withLogs(2, body, SHORT_DRAIN)
    },
  )
}

t.test('an alarm whose nested call is cancelled by a shutdown takes effect once', async (t) => {
  const body: Body = async (members, world, { logs, others }) => {
    const key = keyOn(logs[0])
    members.intercept.commit = async (real, written) => {
      const isCommitted = await real()
      return written === 'target' ? sleep(4_000).then(() => isCommitted) : isCommitted
    }
    await logs[1].get(key).remind()
    await world.sleep(100)
    const leaving = leaveSlowly(members, logs[0])
    await world.sleep(10)
    // The type of the receiver closes first, which cancels the call in flight.
    others[0].ring.end(false)
    members.intercept = {}
    await leaving
    await world.sleep(10_000)
    t.same(await logs[1].get(key).read(), ['rang'])
    t.same(await others[1].get('target').read(), ['relayed'])
  }
  await withLogs(2, body)
})

t.test('a nested call to a type that was closed on purpose fails immediately', async (t) => {
  await withMembers(1, async (members, world) => {
    const [logs] = await members.open('logs', Log)
    const [others] = await members.open('others', Log)
    await others.close()
    const startedAt = world.now
    await t.rejects(logs.get('a').relay('target'), { code: 'CLOSED' })
    t.ok(world.now - startedAt < 100)
  })
})
