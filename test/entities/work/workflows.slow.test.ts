import t from 'tap'
import { type Entities, Entity } from '../../../lib/entities/index.js'
import { GyreError } from '../../../lib/index.js'
import { type Members, keyOn, never, sleep, withMembers } from '../members.js'

// Tests the ways in which entities act on each other and on their own: nested calls, messages and alarms.

type Step = [type: 'nodes' | 'others', key: string]

class Node extends Entity<Record<Step[0], Entities<Node>>> {
  state = { log: [] as unknown[] }
  append(entry: unknown): number {
    if (entry === 'poison') throw new Error('rejected')
    return this.state.log.push(entry)
  }
  read(): unknown[] {
    return this.state.log
  }
  /** Calls along a path of entities, and appends to the last one. */
  async visit([step, ...rest]: Step[]): Promise<number> {
    if (step === undefined) return this.append('visited')
    await sleep(1)
    return this.env[step[0]].get(step[1]).visit(rest)
  }
  async appendTwice(key: string): Promise<number[]> {
    const other = this.env.others.get(key)
    this.append('parent')
    return [await other.append('child'), await other.append('child')]
  }
  appendUnawaited(key: string, delayMs?: number): void {
    const append = (): void =>
      void this.env.others
        .get(key)
        .append('unawaited')
        .catch(() => {})
    if (delayMs === undefined) append()
    else setTimeout(append, delayMs)
  }
  post([type, key]: Step, ...entries: unknown[]): void {
    for (const entry of entries) this.send(this.env[type], key).append(entry)
  }
  schedule(inMs: number | null): number | undefined {
    const before = this.alarmAt
    this.setAlarm(inMs === null ? undefined : new Date(Date.now() + inMs))
    return before
  }
  remove(): void {
    this.destroy()
  }
  alarm(): unknown {
    this.append('alarm')
    return onAlarm(this)
  }
}
let onAlarm: (self: any) => unknown
t.beforeEach(() => void (onAlarm = () => {}))

async function openBoth(members: Members, timeoutMs?: number) {
  const [nodes, others] = await Promise.all(
    ['nodes', 'others'].map((name) => members.open(name, Node, { timeoutMs })),
  )
  return { nodes, others }
}

/** Kills a member just before its first commit that matches. */
function killBeforeCommit(
  members: Members,
  index: number,
  matches: (key: string, data: string) => boolean,
): void {
  members.intercept.commit = (real, key, _etag, row) => {
    if (!row || !matches(key, row.data)) return real()
    members.intercept = {}
    members.world.kill(index)
    return never()
  }
}

t.test('nested calls apply once if the calling entity is repeated after a crash', async (t) => {
  await withMembers(3, async (members, world) => {
    const { nodes, others } = await openBoth(members)
    const [parent, child] = [keyOn(nodes[1], 'parent'), keyOn(others[2], 'child')]
    killBeforeCommit(members, 1, (key) => key === parent)
    t.same(await nodes[0].get(parent).appendTwice(child), [1, 2])
    t.notOk(world.node(1).up)
    t.same(await nodes[0].get(parent).appendTwice(child), [3, 4])
    t.same(await nodes[0].get(parent).read(), ['parent', 'parent'])
  })
})

t.test('a leaving member completes the nested calls of its turns', async (t) => {
  class Slow extends Node {
    async visitLater(key: string): Promise<number> {
      await sleep(2_000)
      return this.env.others.get(key).append('late')
    }
  }
  await withMembers(2, async (members, world) => {
    const [slow] = await Promise.all([members.open('nodes', Slow), members.open('others', Node)])
    members.clusters[0].ring('unrelated', { slots: 1 })
    const visited = slow[1].get(keyOn(slow[0])).visitLater('a')
    await world.sleep(10)
    await members.clusters[0].leave()
    t.equal(await visited, 1)
  })
})

t.test('a cycle of calls fails immediately, across types and from alarms', async (t) => {
  await withMembers(2, async (members, world) => {
    const { nodes, others } = await openBoth(members)
    const b = keyOn(others[1], 'b')
    const start = nodes[0].get('a')
    t.equal(
      await start.visit([
        ['others', 'a'],
        ['others', b],
        ['nodes', b],
      ]),
      1,
    )
    await t.rejects(start.visit([['nodes', 'a']]), { code: 'CALL_CYCLE' })
    await t.rejects(
      start.visit([
        ['others', b],
        ['nodes', 'a'],
      ]),
      {
        code: 'CALL_CYCLE',
        message: `nodes("a") → others("${b}") → nodes("a") would deadlock`,
      },
    )
    const long = Array.from({ length: 33 }, (_, i): Step => ['nodes', `${i}`])
    await t.rejects(start.visit(long), { code: 'CALL_CYCLE', message: /more than 32 levels/ })
    onAlarm = (self) =>
      self.visit([
        ['others', b],
        ['nodes', 'a'],
      ])
    await start.schedule(0)
    await world.until(() => members.faults.length > 0, 1_000)
    t.match(members.faults[0], { code: 'HANDLER_FAILED', cause: { code: 'CALL_CYCLE' } })
  })
})

t.test(
  'a nested call waits for earlier commits, and a turn waits for its nested calls',
  async (t) => {
    await withMembers(1, async (members, world) => {
      const { nodes, others } = await openBoth(members, 300)
      await nodes[0].get('a').appendUnawaited('b')
      t.equal((await others[0].get('b').read()).length, 1)
      await nodes[0].get('a').appendUnawaited('b', 50)
      await world.sleep(100)
      t.equal((await others[0].get('b').read()).length, 2, 'a timer makes an ordinary call')
      members.intercept.commit = (real, key) =>
        key === 'a' ? Promise.reject(new Error('down')) : real()
      await t.rejects(nodes[0].get('a').appendTwice('c'), { code: 'DEADLINE' })
      members.intercept = {}
      t.same(await others[0].get('c').read(), [])
    })
  },
)

t.test('messages arrive once and in order, even if the sender crashes', async (t) => {
  await withMembers(3, async (members, world) => {
    const { nodes, others } = await openBoth(members)
    const [sender, receiver] = [keyOn(nodes[1], 'sender'), keyOn(others[2], 'receiver')]
    const neighbour = keyOn(nodes[1], 'neighbour')
    // The sender dies after the second message has been delivered, but before that is recorded.
    killBeforeCommit(members, 1, (key, data) => key === sender && !data.includes('two'))
    await nodes[0].get(sender).post(['others', receiver], 'one', 'two', 'poison', 'three')
    await nodes[0].get(neighbour).post(['others', receiver], 'other')
    await world.sleep(3_000)
    t.notOk(world.node(1).up)
    const log = await others[0].get(receiver).read()
    t.same([log.filter((entry) => entry !== 'other'), log.length], [['one', 'two', 'three'], 4])
    t.match(members.faults, [
      { code: 'HANDLER_FAILED', message: /its message is dropped: rejected/ },
    ])
    t.equal((await members.row('nodes', sender))!.wakeAt, undefined)
  })
})

t.test('many senders leave one entry in the record of their receiver', async (t) => {
  await withMembers(1, async (members, world) => {
    const { nodes } = await openBoth(members)
    for (let i = 0; i < 20; i++) await nodes[0].get(`${i}`).post(['nodes', 'total'], i)
    await world.sleep(100)
    await nodes[0].get('total').post(['nodes', 'total'], 'to itself')
    await world.sleep(100)
    const { receipts, state } = JSON.parse((await members.row('nodes', 'total'))!.data)
    t.same([state.log.length, receipts.map((entry: any) => entry[3].length)], [21, [1, 1]])
  })
})

t.test(
  'an undeliverable message is retried, blocks no other receiver, and fills the outbox',
  async (t) => {
    await withMembers(1, async (members, world) => {
      const { nodes, others } = await openBoth(members, 300)
      const sender = nodes[0].get('a')
      const large = 'x'.repeat(600_000)
      await others[0].close()
      await sender.post(['others', 'b'], 'first')
      await sender.post(['nodes', 'c'], 'unblocked')
      await world.sleep(100)
      t.same(await nodes[0].get('c').read(), ['unblocked'])
      t.match(members.faults, [
        { code: 'NO_HANDLER', message: /others\("b"\)\.append\(\) could not be delivered/ },
      ])
      await t.rejects(sender.post(['others', 'b'], ...Array(1_025).fill(0)), {
        code: 'MESSAGE_TOO_LARGE',
      })
      await sender.post(['others', 'b'], large)
      await t.rejects(sender.post(['others', 'b'], large), {
        code: 'DEADLINE',
        message: /outbox is full/,
      })
      const [reopened] = await members.open('others', Node)
      await world.sleep(1_500)
      t.same(
        (await reopened.get('b').read()).map((entry) => String(entry).length),
        [5, 600_000],
      )
    })
  },
)

t.test('a message whose method times out is retried with backoff', async (t) => {
  const startedAt: number[] = []
  class Slow extends Node {
    override append(entry: unknown): any {
      if (entry === 'slow' && startedAt.push(Date.now()) < 9) return never()
      return super.append(entry)
    }
  }
  await withMembers(1, async (members, world) => {
    const [nodes] = await members.open('nodes', Slow, { timeoutMs: 1_000 })
    await nodes.get('a').post(['nodes', 'b'], 'slow', 'later')
    await world.sleep(12_000)
    await nodes.get('a').post(['nodes', 'c'], 'unblocked')
    await nodes.get('b').append('between attempts')
    await world.sleep(100)
    t.same(await nodes.get('c').read(), ['unblocked'])
    await world.sleep(240_000)
    const delays = startedAt.slice(1).map((at, i) => (at - startedAt[i]) / 1_000 - 1)
    for (const [i, seconds] of [1, 2, 4, 8, 16, 32, 60, 60].entries()) {
      t.ok(delays[i] >= seconds && delays[i] < 1.25 * seconds + 0.1, `about ${seconds} s pass`)
    }
    t.same(await nodes.get('b').read(), ['between attempts', 'slow', 'later'])
  })
})

t.test('a former owner stops retrying a message that times out', async (t) => {
  class Stuck extends Node {
    override append(): any {
      return never()
    }
  }
  await withMembers(2, async (members, world) => {
    const nodes = await members.open('nodes', Stuck, { timeoutMs: 1_000 })
    await nodes[0].get(keyOn(nodes[0])).post(['nodes', keyOn(nodes[1])], 'stuck')
    await world.sleep(1_500)
    members.clusters[0].setTraits({ weight: 0 })
    await world.sleep(20_000)
    const { adapters } = members.clusters[0].status()
    t.match(adapters, [{ counters: { callsFailed: 1 } }])
  })
})

t.test('entities with full outboxes can still reply to each other', async (t) => {
  class Peer extends Node {
    ask(key: string, text: string): void {
      this.send(this.env.nodes as Entities<Peer>, key).answer(this.key, text)
    }
    answer(key: string, text: string): void {
      this.send(this.env.nodes, key).append(text)
    }
  }
  await withMembers(1, async (members, world) => {
    const [nodes] = await members.open('nodes', Peer)
    const large = 'x'.repeat(600_000)
    await Promise.all([nodes.get('a').ask('b', large), nodes.get('b').ask('a', large)])
    await world.sleep(1_000)
    for (const key of ['a', 'b']) t.equal((await nodes.get(key).read()).length, 1)
  })
})

t.test('a message is kept if a shutdown makes its nested call fail', async (t) => {
  class Relay extends Node {
    start(): void {
      this.send(this.env.nodes as Entities<Relay>, 'relay').forward()
    }
    async forward(): Promise<void> {
      await sleep(500)
      await this.env.others.get('last').append('forwarded')
    }
  }
  await withMembers(2, async (members, world) => {
    const open = (index: number) => {
      const env: Record<string, unknown> = {}
      const others = (env.others = members.openOn(index, 'others', Node))
      return { others, nodes: (env.nodes = members.openOn(index, 'nodes', Relay, { env })) }
    }
    await open(0).nodes.get('first').start()
    await world.sleep(100)
    await members.clusters[0].leave()
    const { others } = open(1)
    await world.sleep(5_000)
    t.same(await others.get('last').read(), ['forwarded'])
    t.same(members.faults, [])
  })
})

t.test('a message is dropped if the method of its nested call fails with any code', async (t) => {
  class Relay extends Node {
    start(): void {
      this.send(this.env.nodes as Entities<Relay>, 'relay').forward()
    }
    forward(): Promise<void> {
      return (this.env.nodes as Entities<Relay>).get('last').fail()
    }
    fail(): void {
      throw new GyreError('DEADLINE', 'a request timed out')
    }
  }
  await withMembers(1, async (members, world) => {
    const [nodes] = await members.open('nodes', Relay)
    await nodes.get('first').start()
    await world.sleep(1_000)
    t.match(members.faults, [{ message: /its message is dropped: a request timed out/ }])
  })
})

t.test('a message waits for a faulty migration to be repaired', async (t) => {
  await withMembers(1, async (members, world) => {
    let isRepaired = false
    const migrate = (state: unknown): unknown => {
      if (!isRepaired) throw new Error('faulty migration')
      return state
    }
    const [nodes] = await members.open('nodes', Node, { version: 2, migrate, timeoutMs: 300 })
    await members.put('nodes', 'old', '{"format":1,"version":1,"receipts":[],"state":{"log":[]}}')
    await nodes.get('new').post(['nodes', 'old'], 'kept')
    await world.sleep(1_000)
    t.match(members.faults, [{ message: /will be retried.*faulty migration/ }])
    isRepaired = true
    await world.sleep(2_000)
    t.same(await nodes.get('old').read(), ['kept'])
  })
})

t.test('messages survive a failed commit and a handoff of their sender', async (t) => {
  await withMembers(2, async (members, world) => {
    const { nodes, others } = await openBoth(members)
    const sender = keyOn(nodes[0], 'sender')
    const entries = Array.from({ length: 12 }, (_, i) => i)
    members.intercept.commit = (real, key, _etag, row) => {
      if (key === 'b') return sleep(200).then(real)
      return row?.data.includes('fail once') && failures-- > 0 ? Promise.resolve(false) : real()
    }
    let failures = 1
    await nodes[1].get(sender).post(['others', 'b'], ...entries)
    await nodes[1].get(sender).append('fail once')
    await world.sleep(1_000)
    members.clusters[0].setTraits({ weight: 0 })
    await world.sleep(6_000)
    t.same([await others[1].get('b').read(), members.faults], [entries, []])
  })
})

t.test('an alarm runs on time, and can be replaced or cancelled', async (t) => {
  await withMembers(1, async (members, world) => {
    const [nodes] = await members.open('nodes', Node)
    const start = world.node(0).now()
    const times: Record<string, number[]> = {}
    onAlarm = (self) => {
      const count = (times[self.key] ??= []).push(Math.floor((Date.now() - start) / 100))
      if (self.key === 'repeating' && count < 3) self.setAlarm(count === 1 ? 0 : Date.now() + 300)
      return sleep(5)
    }
    const plans = {
      soon: [300],
      later: [4_500],
      earlier: [1_500, 200],
      postponed: [200, 700],
      cancelled: [200, null],
      repeating: [100],
    }
    const planned = Object.entries(plans).map(async ([key, delays]) => {
      for (const [i, ms] of delays.entries())
        t.equal(typeof (await nodes.get(key).schedule(ms)), i === 0 ? 'undefined' : 'number')
    })
    await Promise.all(planned)
    await world.sleep(6_000)
    t.same(times, { soon: [3], later: [45], earlier: [2], postponed: [7], repeating: [1, 1, 4] })
    await nodes.get('pending').schedule(1_000)
    await nodes.close()
  })
})

t.test('a failing alarm is rolled back and retried with backoff', async (t) => {
  await withMembers(1, async (members, world) => {
    const [nodes] = await members.open('nodes', Node, { timeoutMs: 100 })
    const start = world.node(0).now()
    const times: number[] = []
    onAlarm = () => {
      const count = times.push(Math.floor((Date.now() - start) / 1_000))
      if (count < 3) throw new Error('not yet')
      return count === 3 ? never() : undefined
    }
    await nodes.get('a').schedule(0)
    await world.sleep(10_000)
    // The jitter adds up to a quarter to the delays of 1, 2 and 4 seconds.
    t.match(times.join(), /^0,1,3,[78]$/)
    t.same(await nodes.get('a').read(), ['alarm'])
    t.match(members.faults, [{ message: /will be retried: not yet/ }, Object, { code: 'DEADLINE' }])
  })
})

t.test('an alarm and its nested calls take effect once after a crash', async (t) => {
  await withMembers(3, async (members, world) => {
    const { nodes, others } = await openBoth(members)
    const [key, child] = [keyOn(nodes[1], 'timer'), keyOn(others[2], 'child')]
    onAlarm = (self) => self.appendTwice(child)
    await nodes[0].get(key).schedule(500)
    killBeforeCommit(members, 1, (committed, data) => committed === key && data.includes('parent'))
    await world.sleep(4_000)
    t.notOk(world.node(1).up)
    t.same(await nodes[0].get(key).read(), ['alarm', 'parent'])
    t.same(await others[0].get(child).read(), ['child', 'child'])
    await nodes[0].get(key).schedule(500)
    members.intercept.commit = (real, committed, _etag, row) => {
      if (committed !== key || row?.wakeAt !== undefined || !row) return real()
      members.intercept = {}
      return Promise.reject(new Error('down'))
    }
    await world.sleep(3_000)
    t.equal(
      (await others[0].get(child).read()).length,
      4,
      'the nested calls also take effect once after a failed commit',
    )
  })
})

t.test('a backlog of alarms is processed in pages', async (t) => {
  await withMembers(1, async (members, world) => {
    const [nodes] = await members.open('nodes', Node)
    const data = '{"format":1,"version":1,"receipts":[],"alarm":{"at":1},"state":{"log":[]}}'
    await Promise.all(
      Array.from({ length: 1_100 }, (_, i) => members.put('nodes', `${i}`, data, 1)),
    )
    let [running, most, total] = [0, 0, 0]
    onAlarm = async () => {
      most = Math.max(most, ++running)
      await sleep(100)
      ;[running, total] = [running - 1, total + 1]
    }
    await world.until(() => total === 1_100, 5_000)
    t.equal(most, 1_024)
    t.same(await nodes.get('7').read(), ['alarm'])
  })
})

t.test('a class without an alarm method keeps a stored alarm, but cannot set one', async (t) => {
  class Plain extends Entity {
    state = {}
    schedule() {
      this.setAlarm(0)
    }
  }
  await withMembers(1, async (members, world) => {
    const [plain] = await members.open('plain', Plain)
    await t.rejects(plain.get('a').schedule(), {
      code: 'BAD_OPTION',
      message: /a method named "alarm"/,
    })
    await members.put('plain', 'a', '{"format":1,"version":1,"receipts":[],"alarm":{"at":1}}', 1)
    await world.until(() => members.faults.length > 0, 2_000)
    t.match(members.faults[0].message, /will be retried: the class has no method "alarm"/)
  })
})

t.test('destroy resets an entity, whose record is deleted once its receipts expire', async (t) => {
  await withMembers(1, async (members, world) => {
    const [nodes] = await members.open('nodes', Node, { timeoutMs: 100 })
    await nodes.get('a').remove()
    t.equal(members.writes, 0)
    await nodes.get('a').append(1)
    await nodes.get('a').schedule(1_000)
    await nodes.get('a').remove()
    t.same(await nodes.get('a').read(), [])
    world.stepClock(0, 601)
    await world.sleep(25_000)
    t.notMatch(
      (await members.row('nodes', 'a'))!.data,
      /state|alarm/,
      'the empty record remains while a new owner distrusts its clock',
    )
    await world.sleep(8_000)
    t.equal(await members.row('nodes', 'a'), undefined)
    t.equal(await nodes.get('a').append(2), 1)
  })
})
