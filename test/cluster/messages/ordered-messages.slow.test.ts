import t from 'tap'
import type { Cluster, GyreError, Message } from '../../../lib/index.js'
import type { OrderedQueue } from '../../../lib/cluster/messages/ordered-queue.js'
import {
  ORDERED_REFUSAL,
  decodeOrderedCall,
  decodeOrderedReply,
  encodeOrderedCall,
} from '../../../lib/wire/index.js'
import { type SimulatedWorld, simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'

const KIB = 1_024
const MIB = KIB * KIB
const NEVER = new Promise<void>(() => {})

function numbered(value: number, bytes = 4): Buffer {
  const body = Buffer.alloc(bytes)
  body.writeUInt32BE(value)
  return body
}

const numberOf = ({ body }: Message): number => Buffer.from(body).readUInt32BE()
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

function faultsOf(cluster: Cluster): GyreError[] {
  const faults: GyreError[] = []
  cluster.on('fault', (error) => void faults.push(error))
  return faults
}

/** Runs a test with three members. The first is the sender, and the second is the receiver. */
async function withMembers(
  test: (world: SimulatedWorld, a: Cluster, b: Cluster) => Promise<void>,
  seed = 1,
): Promise<void> {
  await simulate({ nodes: 3, seed }, async (world) => {
    const all = await world.joinAll()
    await world.until(() => all.every(({ members }) => members.length === 3), 10_000)
    await test(world, all[0], all[1])
  })
}

/** Closes the connection that carries the calls from one member to another. */
function breakConnection(from: Cluster, to: Cluster): void {
  componentsOf(from).messenger.disconnect(to.id, false)
}

t.test('a burst of ordered messages and a large message arrive in order', async (t) => {
  await withMembers(async (_, a, b) => {
    for (const receiver of [b, a]) {
      const received: number[] = []
      const labels = new Set<string>()
      receiver.handle('rows', (message) => {
        received.push(numberOf(message))
        labels.add(`${message.kind} from ${message.from} on ${message.topic}`)
      })
      const sender = a.orderedSender(receiver.self, 'rows')
      await sender.flush()
      const reused = numbered(0)
      for (let i = 0; i < 10_000; i++) {
        reused.writeUInt32BE(i)
        void sender.send(i === 5_000 ? numbered(i, 8 * MIB) : reused)
      }
      await sender.close()
      t.equal(received.join(), upTo(10_000).join(), `on ${receiver.id}`)
      t.equal(sender.handled, 10_000)
      t.same([...labels], ['send from node-0 on rows'])
    }
  })
})

t.test('a fast sender waits for a slow handler, which never runs concurrently', async (t) => {
  await withMembers(async (world, a, b) => {
    let [running, maxRunning, handled, maxAhead] = [0, 0, 0, 0]
    b.handle('rows', async () => {
      maxRunning = Math.max(maxRunning, ++running)
      await world.sleep(200)
      running--
      handled++
    })
    // One batch takes longer than the timeout, which only limits the time without progress.
    const sender = a.orderedSender(b.id, 'rows', { timeoutMs: 1_000 })
    for (let i = 0; i < 100; i++) {
      await sender.send(numbered(i, 64 * KIB))
      maxAhead = Math.max(maxAhead, i + 1 - handled)
    }
    await sender.flush()
    t.same({ handled, maxRunning }, { handled: 100, maxRunning: 1 })
    t.ok(maxAhead * 64 * KIB <= 2 * MIB, `the sender was ${maxAhead} messages ahead`)
  })
})

t.test('no message is lost, repeated or reordered when connections break', async (t) => {
  for (const seed of [1, 2, 3]) {
    await withMembers(async (world, a, b) => {
      const received: number[] = []
      b.handle('rows', async (message) => {
        const value = numberOf(message)
        received.push(value)
        // The receiver has the batch at this point, but its response is lost.
        if (value % 37 === 0) world.node(0).run(() => breakConnection(a, b))
        if (value % 5 === 0) await world.sleep(3)
      })
      const sender = a.orderedSender(b.id, 'rows')
      for (let i = 0; i < 300; i++) {
        await sender.send(numbered(i))
        if (i % 7 === 0) await world.sleep(i % 3)
        if (i % 23 === 0) breakConnection(a, b)
        if (i % 50 === 0) await sender.flush()
        // The link fails without closing the connection, so the rest must travel through a relay.
        if (i === 200) world.cut([0], [1])
      }
      await sender.close()
      t.same(received, upTo(300), `seed ${seed}`)
    }, seed)
  }
})

t.test('batches that are lost, repeated or late are handled once and in order', async (t) => {
  for (const seed of [1, 2, 3]) {
    await withMembers(async (world, a, b) => {
      const { random } = componentsOf(b).runtime
      const below = (limit: number): number => (random() >>> 0) % limit
      // An abandoned connection can deliver a batch long after the sender has sent it again.
      const { receiver } = componentsOf(b).messenger.ordered
      const accept = receiver.accept.bind(receiver)
      receiver.accept = (body, from) => {
        if (below(4) > 0) accept(body, from)
        if (below(2) > 0) world.node(1).after(below(300), () => accept(body, from))
      }
      const received: number[] = []
      b.handle('rows', (message) => {
        received.push(numberOf(message))
        return below(10) === 0 ? world.sleep(below(50)) : undefined
      })
      const sender = a.orderedSender(b.id, 'rows')
      for (let i = 0; i < 500; i++) {
        await sender.send(numbered(i))
        if (below(3) === 0) await world.sleep(below(40))
      }
      await sender.flush()
      await world.sleep(1_000)
      t.same([received, sender.handled], [upTo(500), 500], `seed ${seed}`)
    }, seed)
  }
})

t.test('a sender that does not wait is rejected at 64 MiB, and can continue later', async (t) => {
  await withMembers(async (_, a) => {
    const received: number[] = []
    a.handle('rows', (message) => void received.push(numberOf(message)))
    const sender = a.orderedSender(a.id, 'rows')
    for (let i = 0; i < 8; i++) void sender.send(numbered(i, 8 * MIB))
    t.throws(() => sender.send(numbered(99)), { code: 'BUSY', message: /await each send/ })
    await sender.flush()
    await sender.send(numbered(8))
    await sender.close()
    t.same(received, upTo(9))
  })
})

t.test('a handler that throws fails the sender, and no later message is handled', async (t) => {
  await withMembers(async (_, a, b) => {
    const [faults, remoteFaults] = [faultsOf(a), faultsOf(b)]
    const received: number[] = []
    b.handle('rows', (message) => {
      if (numberOf(message) === 3) throw Object.assign(new Error('no space'), { code: 'FULL' })
      received.push(numberOf(message))
    })
    const sender = a.orderedSender(b.id, 'rows')
    const sends = upTo(6).map((i) => sender.send(numbered(i, i < 4 ? 4 : MIB)))
    const expected = { code: 'HANDLER_FAILED', message: /^3 ordered .*no space/ }
    await t.rejects(sender.flush(), { ...expected, cause: { code: 'FULL' } })
    await t.rejects(sends[5], expected, 'a caller that is waiting for room is rejected')
    await t.rejects(sender.close(), expected)
    t.throws(() => sender.send(numbered(6)), expected)
    // A failure can coincide with the shutdown of the member, but is reported only once.
    ;(sender as OrderedQueue).fail(faults[0])
    t.same([received, sender.handled], [[0, 1, 2], 3])
    t.match([faults, remoteFaults], [[expected], [{ code: 'HANDLER_FAILED' }]])
  })
})

t.test('a handler that hangs is aborted, and does not block other senders', async (t) => {
  await withMembers(async (world, a, b) => {
    const errors: GyreError[] = []
    const faults = faultsOf(a)
    const received: Message[] = []
    let finish!: () => void
    b.handle('rows', (message) => {
      received.push(message)
      return numberOf(message) === 0 ? new Promise((resolve) => (finish = resolve)) : undefined
    })
    const onError = (error: GyreError): void => {
      errors.push(error)
      throw new Error('onError is broken')
    }
    const stuck = a.orderedSender(b.id, 'rows', { timeoutMs: 2_000, onError })
    for (const i of [0, 1]) await stuck.send(numbered(i))
    const other = a.orderedSender(b.id, 'rows')
    await other.send(numbered(7))
    await other.close()
    t.same(errors, [])
    await t.rejects(stuck.flush(), { code: 'DEADLINE', message: /for 2000 ms/ })
    await world.until(() => received[0].signal.aborted, 1_000)
    finish()
    await world.sleep(1_000)
    t.same(received.map(numberOf), [0, 7], 'the rest of the batch is discarded')
    t.match([errors, faults], [[{ code: 'DEADLINE' }], [{ message: /onError is broken/ }]])
  })
})

t.test('a sender fails if the topic has no handler', async (t) => {
  await withMembers(async (_, a, b) => {
    faultsOf(a)
    const sendTwo = async (): Promise<void> => {
      const sender = a.orderedSender(b.id, 'rows')
      for (const i of [0, 1]) void sender.send(numbered(i))
      await sender.flush()
    }
    await t.rejects(sendTwo(), { code: 'NO_HANDLER', message: /^2 .*no handler for the topic/ })
    const remove = b.handle('rows', () => remove())
    await t.rejects(sendTwo(), { code: 'NO_HANDLER', message: /^1 .*no handler for the topic/ })
  })
})

t.test('a sender fails if the receiver restarts, and the new process gets nothing', async (t) => {
  await withMembers(async (world, a, b) => {
    faultsOf(a)
    b.handle('rows', () => {})
    const sender = a.orderedSender(b.id, 'rows')
    await sender.send(numbered(0))
    await sender.flush()
    world.kill(1)
    const received: number[] = []
    const restarted = await world.join(1)
    restarted.handle('rows', (message) => void received.push(numberOf(message)))
    // The new sender's session has the same number as the session in the previous process.
    const next = a.orderedSender(b.id, 'rows')
    await next.send(numbered(10))
    await next.flush()
    await sender.send(numbered(1))
    await t.rejects(sender.flush(), { code: 'MESSAGES_LOST', message: /has restarted/ })
    await next.send(numbered(11))
    await next.close()
    t.same([received, sender.handled], [[10, 11], 1])
  })
})

t.test('both sides give up when the other member is declared faulty', async (t) => {
  await withMembers(async (world, a, b) => {
    const faults = faultsOf(a)
    const received: Message[] = []
    b.handle('rows', (message) => (received.push(message), NEVER))
    await a.orderedSender(b.id, 'rows').send(numbered(0))
    await world.until(() => received.length === 1, 1_000)
    world.partition([[0], [1, 2]])
    await world.until(() => faults.some(({ code }) => code === 'MESSAGES_LOST'), 20_000)
    t.equal(a.member(b.id)?.state, 'faulty')
    t.throws(() => a.orderedSender(b.id, 'rows'), { code: 'UNKNOWN_MEMBER' })
    componentsOf(b).messenger.ordered.forget(a.id)
    t.ok(received[0].signal.aborted)
  })
})

t.test('leave delivers the queued messages, and close reports them as lost', async (t) => {
  await withMembers(async (world, a, b) => {
    const received: number[] = []
    a.handle('rows', () => NEVER)
    b.handle('rows', async (message) => {
      await world.sleep(100)
      received.push(numberOf(message))
    })
    const faults = faultsOf(b)
    const unfinished = b.orderedSender(a.id, 'rows')
    await unfinished.send(numbered(0))
    const sender = a.orderedSender(b.id, 'rows')
    for (const i of upTo(40)) await sender.send(numbered(i))
    const flushed = sender.flush()
    await Promise.all([flushed, a.leave()])
    t.same(received, upTo(40))
    t.throws(() => sender.send(numbered(0)), { code: 'CLOSED' })
    t.throws(() => a.orderedSender(b.id, 'rows'), { code: 'CLOSED' })
    await t.rejects(unfinished.flush(), { code: 'MESSAGES_LOST', message: /has left/ })
    await b.orderedSender(b.id, 'rows').send(numbered(0))
    await world.sleep(10)
    await b.close()
    await world.sleep(1_000)
    t.match(faults, { length: 2, 1: { code: 'MESSAGES_LOST', message: /has shut down/ } })
  })
})

t.test('a receiver holds a bounded amount of data from one member', async (t) => {
  await withMembers(async (world, a, b) => {
    let [started, release] = [0, (): void => {}]
    const released = new Promise<void>((resolve) => (release = resolve))
    b.handle('rows', () => (started++, released))
    const senders = upTo(3).map(() => a.orderedSender(b.id, 'rows'))
    for (const sender of senders) void sender.send(numbered(0, 8 * MIB))
    await world.until(() => started === 2, 10_000)
    await world.sleep(15)
    t.equal(started, 2, 'the third batch has to wait')
    release()
    await Promise.all(senders.map((sender) => sender.close()))
    t.equal(started, 3)
  })
})

t.test('a receiver evicts idle sessions without causing duplicates', async (t) => {
  await withMembers(async (world, a, b) => {
    faultsOf(a)
    const received: number[] = []
    const answer = async (call: Parameters<typeof encodeOrderedCall>[0]) => {
      const reply = await componentsOf(a).messenger.callInternal(
        b.id,
        'ordered',
        encodeOrderedCall(call),
      )
      return decodeOrderedReply(reply)!
    }
    const fillSessions = () => Promise.all(upTo(1_024).map(() => answer({ topic: 'hang' })))
    b.handle('hang', () => NEVER)
    b.handle('rows', (message) => {
      received.push(numberOf(message))
      if (numberOf(message) !== 2) return
      // The response is lost, and the session is gone before the sender can ask again.
      world.node(0).run(() => breakConnection(a, b))
      componentsOf(b).messenger.ordered.forget(a.id)
    })
    const sender = a.orderedSender(b.id, 'rows')
    await sender.send(numbered(0))
    await sender.flush()
    await fillSessions()
    await world.sleep(60_000)
    await sender.send(numbered(1))
    await sender.flush()
    await sender.send(numbered(2))
    await t.rejects(sender.flush(), { code: 'MESSAGES_LOST', message: /discarded the session/ })
    t.same(received, [0, 1, 2])

    const messages = [Buffer.of()]
    const opened = await fillSessions()
    const { receiver } = componentsOf(b).messenger.ordered
    for (const session of opened) receiver.accept(encodeOrderedCall({ ...session, messages }), a.id)
    t.equal(
      (await answer({ topic: 'hang' })).refusal,
      ORDERED_REFUSAL.busy,
      'a new session is rejected if none is idle',
    )
  })
})

t.test('invalid arguments and malformed calls are rejected', async (t) => {
  await withMembers(async (_, a, b) => {
    t.throws(() => a.orderedSender(b.id, ''), { code: 'BAD_OPTION' })
    for (const options of [{ timeoutMs: 5 }, { timeout: 5_000 }, { onError: true }]) {
      t.throws(() => a.orderedSender(b.id, 'rows', options as object), { code: 'BAD_OPTION' })
    }
    const sender = a.orderedSender(b.id, 'rows')
    t.throws(() => sender.send('text' as never), { code: 'BAD_OPTION' })
    t.throws(() => sender.send(Buffer.alloc(8 * MIB + 1)), { code: 'MESSAGE_TOO_LARGE' })
    await sender.close()
    t.throws(() => sender.send(Buffer.of()), { code: 'CLOSED', message: /sender .* is closed/ })

    const call = componentsOf(a).messenger.callInternal(b.id, 'ordered', Buffer.of(255))
    await t.rejects(call, { message: /malformed/ })
    componentsOf(b).messenger.ordered.receiver.accept(Buffer.of(255), a.id)
    t.equal(b.stats.messagesMalformed, 2)
  })
  const tooMany = Array.from({ length: 2_049 }, () => Buffer.of())
  t.equal(decodeOrderedCall(encodeOrderedCall({ messages: tooMany })), undefined)
  const overlong = Buffer.from(encodeOrderedCall({ messages: [Buffer.of(7)] }))
  overlong[overlong.length - 2]++
  t.equal(decodeOrderedCall(overlong), undefined)
})

t.test('a steady flow needs few confirmations, and its positions wrap around', async (t) => {
  await withMembers(async (world, a, b) => {
    const received: number[] = []
    b.handle('rows', (message) => void received.push(numberOf(message)))
    const sender = a.orderedSender(b.id, 'rows')
    await sender.send(numbered(0))
    await sender.flush()
    const { ordered, handlers } = componentsOf(b).messenger
    const [session] = (ordered.receiver as any).sessions.get(a.id).values()
    session.received = session.handled = 2 ** 32 - 50
    ;(sender as any).session.origin = 1 - session.handled
    let requests = 0
    handlers.addInternal(
      'ordered',
      (body, from) => (requests++, ordered.receiver.answer(body, from)),
    )
    for (let i = 1; i < 100; i++) {
      await sender.send(numbered(i))
      await world.sleep(5)
    }
    await world.until(() => sender.handled === 100, 1_000)
    t.same(received, upTo(100))
    t.ok(requests <= 6, `${requests} requests for progress`)
  })
})

t.test('a typed topic sends ordered values', async (t) => {
  await withMembers(async (_, a, b) => {
    const received: string[] = []
    b.topic<string>('words').handle(({ body }) => void received.push(body))
    const sender = a.topic<string>('words').orderedSender(b.id)
    await sender.send('one')
    await sender.flush()
    await sender.send('two')
    await sender.close()
    t.same([received, sender.handled], [['one', 'two'], 2])
  })
})

t.test('the messages of a failed sender never follow those of its replacement', async (t) => {
  // The short timeout replaces the sender while the call that closes its session is still in flight.
  for (const [cutMs, timeoutMs] of [
    [2_000, 1_000],
    [4_000, 1_000],
    [8_000, 30_000],
    [14_000, 30_000],
  ]) {
    await withMembers(async (world, a, b) => {
      const received: number[] = []
      b.handle('rows', (message) => void received.push(numberOf(message)))
      let [sender, failures] = [undefined, 0]
      const onError = (): void => void ([sender, failures] = [undefined, failures + 1])
      for (let count = 0; count < 200; count++) {
        if (count === 10) void world.sleep(cutMs).then(world.partition([[0], [1, 2]]))
        if (a.members.some(({ id }) => id === b.id)) {
          sender ??= a.orderedSender(b.id, 'rows', { timeoutMs, onError })
          void sender.send(numbered(count))
        }
        await world.sleep(200)
      }
      const sorted = received.toSorted((one, other) => one - other)
      t.same(
        [failures > 0, received.at(-1), received.join()],
        [true, 199, sorted.join()],
        `${cutMs} ms`,
      )
    })
  }
})
