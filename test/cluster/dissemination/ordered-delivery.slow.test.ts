import { OrderedDelivery } from '../../../lib/cluster/dissemination/ordered-delivery.js'
import { PASS, simulate } from '../../../sim/index.js'
import t from 'tap'

const bytes = (text: string): Uint8Array => Buffer.from(text)

t.test(
  'ordered broadcasts are delivered in the order in which each member sent them',
  async (t) => {
    const nodes = 8
    await simulate({ nodes, profile: 'lan', network: { loss: 0.1 } }, async (world) => {
      const clusters = await world.joinAll()
      const got = clusters.map((): Map<string, number[]> => new Map())
      clusters.forEach((one, i) => {
        one.handle('step', ({ body, from }) => {
          got[i].set(from, (got[i].get(from) ?? []).concat(Number(Buffer.from(body).toString())))
        })
      })
      const ordered = { ordered: true }
      for (let step = 1; step <= 60; step++) {
        for (const one of clusters.slice(0, 2)) {
          // Every seventh broadcast is too large for a datagram, so it travels over TCP.
          void one.broadcast('step', bytes(String(step).padEnd(step % 7 ? 3 : 3_000)), ordered)
          void one.broadcast('other', bytes('in between'))
        }
        await world.sleep(10)
      }
      const all = Array.from({ length: 60 }, (_, i) => i + 1)
      await world.until(() => got.every((one) => one.get('node-1')?.length === 60), 60_000)
      await world.until(() => got.every((one) => one.get('node-0')?.length === 60), 60_000)
      for (const one of got) t.same([...one.values()], [all, all])
      t.throws(() => clusters[0].broadcast('step', bytes(''), { order: true } as never), {
        code: 'BAD_OPTION',
      })
    })
  },
)

t.test('a new member does not wait for broadcasts that were sent before it joined', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const [first, second] = [await world.join(0, { seeds: [] }), await world.join(1)]
    const say = (one: typeof first, text: string): void => {
      void one.broadcast('step', bytes(text), { ordered: true })
    }
    for (const text of ['a', 'b', 'c']) {
      say(first, text)
      say(second, text)
      await world.sleep(1_000)
    }
    // One new member joins after the earlier broadcasts have expired. A second member joins while
    // the other members still store those broadcasts.
    for (const [node, forMs] of [
      [2, 40_000],
      [3, 1_000],
    ]) {
      await world.sleep(forMs)
      const got: string[] = []
      const newcomer = await world.join(node)
      newcomer.handle('step', ({ body, from }) => {
        got.push(`${from} ${Buffer.from(body).toString()}`)
      })
      await world.sleep(500)
      for (const text of ['d', 'e']) for (const one of [first, second]) say(one, text)
      await world.sleep(1_500)
      t.same(got.toSorted(), ['node-0 d', 'node-0 e', 'node-1 d', 'node-1 e'])
      await world.sleep(20_000)
      t.equal(got.length, 4, 'no earlier broadcast is delivered later')
    }
  })
})

t.test('a new member that has received an earlier broadcast gets its successors', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const [sender] = [await world.join(0, { seeds: [] }), await world.join(1)]
    const say = (text: string) => sender.broadcast('step', bytes(text), { ordered: true })
    await world.sleep(40_000)
    // The first broadcast reaches the peer after the join, and the second, which uses TCP, before it.
    const removeDelay = world.rule({
      judge(packet) {
        if (packet.source === 0 && !packet.stream) packet.delayUs += 300_000
        return PASS
      },
    })
    await Promise.all([say('a'), say('b'.padEnd(3_000))])
    await world.sleep(200)
    removeDelay()
    const [got, faults] = [[], []]
    const newcomer = await world.join(2)
    newcomer.on('fault', ({ code }) => faults.push(code))
    newcomer.handle('step', ({ body }) => void got.push(String(Buffer.from(body)).trim()))
    await world.sleep(1_000)
    t.same(got, ['a'])
    await say('c')
    await world.sleep(4_000)
    t.same(got, ['a', 'b', 'c'])
    await world.sleep(10_000)
    t.same(faults, [])
  })
})

t.test('a member that joins under load receives all later broadcasts in order', async (t) => {
  await simulate({ nodes: 6, profile: 'lan', network: { loss: 0.05 } }, async (world) => {
    const senders = [await world.join(0, { seeds: [] }), await world.join(1), await world.join(2)]
    const got = new Map<string, number[]>()
    // A lost packet can delay the join itself by a second.
    let [joinedAt, joinedStep] = [Infinity, 0]
    let firstAt = 0
    let step = 1
    for (; step <= 400; step++) {
      if (step === 200) {
        void world.join(3).then((newcomer) => {
          joinedAt = world.now
          joinedStep = step
          newcomer.handle('step', ({ body, from }) => {
            firstAt ||= world.now
            got.set(from, (got.get(from) ?? []).concat(Number(String(body))))
          })
        })
      }
      for (const one of senders) void one.broadcast('step', bytes(`${step}`), { ordered: true })
      await world.sleep(50)
    }
    await world.until(() => [...got.values()].every((one) => one.at(-1) === 400), 60_000)
    t.equal(got.size, 3)
    for (const steps of got.values()) {
      const [first] = steps
      t.ok(first > 1 && first < joinedStep + 20, `the first broadcast is number ${first}`)
      t.same(
        steps,
        Array.from({ length: 401 - first }, (_, i) => first + i),
      )
    }
    t.ok(firstAt - joinedAt < 3_000, `${firstAt - joinedAt} ms after its join`)
  })
})

t.test(
  'after a partition, expired broadcasts are reported, and no member waits for them',
  async (t) => {
    await simulate({ nodes: 4 }, async (world) => {
      const clusters = await world.joinAll()
      const got: string[][] = clusters.map(() => [])
      const reports = clusters.map(() => 0)
      clusters.forEach((one, i) => {
        one.handle('step', ({ body, from }) => void got[i].push(`${from} ${String(body)}`))
        one.on('fault', ({ code }) => code === 'BROADCASTS_LOST' && reports[i]++)
      })
      const say = (text: string, senders = clusters): void => {
        for (const one of senders) void one.broadcast('step', bytes(text), { ordered: true })
      }
      say('before')
      await world.sleep(2_000)
      const heal = world.partition([
        [0, 1],
        [2, 3],
      ])
      for (let i = 0; i < 6; i++) {
        await world.sleep(10_000)
        say(`during ${i}`, clusters.slice(0, 3))
      }
      // Wait until no member retains the broadcasts that were sent during the partition.
      await world.sleep(35_000)
      heal()
      await world.until(() => clusters.every(({ members }) => members.length === 4), 60_000)
      say('after', [clusters[0]])
      await world.sleep(2_000)
      for (const one of got) t.equal(one.at(-1), 'node-0 after')
      await world.sleep(15_000)
      t.same(reports, [1, 1, 2, 2], 'a loss is reported even if its sender stays silent')
      say('last')
      await world.sleep(2_000)
      for (const one of got) t.equal(one.filter((text) => text.endsWith('last')).length, 4)
      t.same(reports, [1, 1, 2, 2], 'each loss is reported once')
    })
  },
)

t.test(
  'a broadcast waits for its predecessors, up to a time limit and a memory limit',
  async (t) => {
    const got: string[] = []
    const timers = new Set<() => void>()
    const after = (_ms: number, callback: () => void): (() => void) => {
      timers.add(callback)
      return () => void timers.delete(callback)
    }
    const asked: string[] = []
    const orderedDelivery = new OrderedDelivery({
      runtime: { after },
      handOn: ({ run, sequence }) => void got.push(`${run}:${sequence}`),
      ask: (origin) => void asked.push(origin),
      skipped: () => {},
    })
    const take = (sequence: number, before: number, run = 1, length = 1): string[] => {
      const body = new Uint8Array(length)
      orderedDelivery.take({ origin: 'a', run, sequence, after: before, topic: 't', body })
      return got.splice(0)
    }
    t.same(take(3, 1), [])
    t.same(take(2, 0), ['1:2'], 'a broadcast that is next in order is delivered immediately')
    t.same(take(7, 5), [])
    t.same(take(1, 1), ['1:1', '1:3'])
    t.same(take(5, 3), ['1:5', '1:7'])
    t.equal(timers.size, 0)
    t.same(take(12, 11), [])
    t.same(take(10, 9), [])
    for (const timer of timers) timer()
    t.same(
      got.splice(0),
      ['1:10', '1:12'],
      'waiting broadcasts are delivered when the missing one times out',
    )
    t.same(take(9, 7), [], 'a skipped broadcast is dropped if it arrives late')
    t.same(take(15, 14), [])
    t.same(take(18, 17), [])
    const [timer] = timers
    t.same(take(14, 12), ['1:14', '1:15'])
    t.notOk(timers.has(timer), 'the next gap gets its own timer')
    t.same(take(17, 15), ['1:17', '1:18'])
    t.same(take(20, 19), [])
    t.same(take(5, 4, 2), ['1:20'], 'a new run flushes the broadcasts of the earlier run')
    t.same(
      take(7, 6, 2, 2 ** 24),
      ['2:5', '2:7'],
      'waiting broadcasts are delivered at the memory limit',
    )
    t.same(take(9, 8, 2), [])
    orderedDelivery.stop()
    t.equal(timers.size, 0)
    orderedDelivery.forget('a')
    orderedDelivery.forget('b')
    t.same(got.splice(0), ['2:9'])
    asked.length = 0
    t.same([take(8, 7), take(6, 5), take(5, 3)], [[], [], []])
    t.same([asked, orderedDelivery.waits('a'), orderedDelivery.waits('b')], [['a'], true, false])
    const place = { origin: 'a', run: 1, sequence: 5 }
    for (const wrong of [{ run: 2 }, { sequence: 0 }, { origin: 'b' }]) {
      orderedDelivery.enter({ ...place, ...wrong })
      t.same(got.splice(0), [])
    }
    orderedDelivery.enter(place)
    t.same(
      got.splice(0),
      ['1:6'],
      'delivery skips what preceded the start position, and waits at the next gap',
    )
    orderedDelivery.enter(place)
    t.same(got.splice(0), [], 'a start position that has been passed changes nothing')
    t.same(take(4, 3), [], 'a broadcast from before the start position is dropped')
    t.same(take(7, 6), ['1:7', '1:8'])
    t.same(take(20, 19), [])
    t.same(asked, ['a'], 'a gap triggers a request to the sender')
    orderedDelivery.meet('a')
    orderedDelivery.meet('b')
    t.same(
      [take(30, 29), asked.length],
      [[], 1],
      'the broadcast still waits, without another request',
    )
    orderedDelivery.enter({ ...place, sequence: 25 })
    t.same(got.splice(0), ['1:20'])
    t.same(take(29, 25), ['1:29', '1:30'])
    orderedDelivery.meet('a')
    t.same([take(40, 39), asked.length], [[], 2])
  },
)

for (const [before, cutMs] of [
  [20, 8_000],
  [0, 8_000],
  [20, 45_000],
]) {
  const title = `after ${before} ordered broadcasts and a partition of ${cutMs} ms, the rest arrive or a fault is emitted`
  t.test(title, async (t) => {
    await simulate({ nodes: 3, seed: 2 }, async (world) => {
      const [sender, , receiver] = await world.joinAll()
      const got: number[] = []
      const faults: string[] = []
      receiver.handle('step', ({ body }) => void got.push(Number(String(body))))
      receiver.on('fault', ({ code }) => void faults.push(code))
      await world.sleep(40_000)
      const sent: number[] = []
      const send = async (count: number): Promise<void> => {
        for (let i = 0; i < count; i++) {
          void sender.broadcast('step', bytes(`${sent.push(sent.length + 1)}`), { ordered: true })
          await world.sleep(100)
        }
      }
      await send(before)
      const heal = world.partition([[0, 1], [2]])
      await send(cutMs / 100)
      heal()
      await send(100)
      await world.sleep(30_000)
      const isRetained = cutMs < 30_000
      t.same(got, isRetained ? sent : got.toSorted((a, b) => a - b))
      t.equal(got.at(-1), sent.at(-1))
      t.equal(faults.includes('BROADCASTS_LOST'), !isRetained)
    })
  })
}

t.test('one report covers the broadcasts that are skipped or dropped', async (t) => {
  // A number is the arrival of that broadcast, and 0 is the timeout for the missing ones.
  const cases = [
    [[1, 4, 0, 2, 3, 5], '1 lost 4 5'],
    [[3, 4, 0, 5], '3 4 5'],
    [[3, 4, 0, 1, 2, 5], '3 4 lost 5'],
    [[3, 5, 0, 4], 'lost 3 5'],
  ] as const
  for (const [arrivals, expected] of cases) {
    const events: unknown[] = []
    let expire!: () => void
    const delivery = new OrderedDelivery({
      runtime: {
        after(_ms, callback) {
          expire = callback
          return () => {}
        },
      },
      handOn: ({ sequence }) => void events.push(sequence),
      ask: () => {},
      skipped: () => void events.push('lost'),
    })
    const common = { origin: 'a', run: 1, topic: 't', body: Buffer.of() }
    for (const sequence of arrivals) {
      if (sequence === 0) expire()
      else delivery.take({ ...common, sequence, after: Math.max(1, sequence - 1) })
    }
    t.equal(events.join(' '), expected)
  }
})
