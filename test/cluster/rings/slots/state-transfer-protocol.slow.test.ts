import t from 'tap'
import { GyreError } from '../../../../lib/base/error.js'
import {
  NOTICE,
  decodeSlotStateReply,
  decodeStateNotice,
  encodeSlotState,
  encodeSlotStateReply,
  encodeStateNotice,
} from '../../../../lib/wire/index.js'
import { type StatefulMember, forever, withState } from '../stateful-members.js'

// Tests how state transfer handles malformed internal calls, failed calls, and members without handlers.

type Call = (to: string, topic: string, body: Uint8Array) => Promise<Uint8Array> | undefined

/**
 * Intercepts a member's internal calls with `replace`. If `replace` returns undefined, the call is
 * sent as usual.
 */
function intercept({ exchange }: StatefulMember, replace: Call): void {
  const { messenger } = exchange.deps
  const call = messenger.callInternal.bind(messenger)
  messenger.callInternal = (to: string, topic: string, body: Uint8Array, timeoutMs: number) => {
    return replace(to, topic, body) ?? call(to, topic, body, timeoutMs)
  }
}

const isPart = (topic: string): boolean => topic.startsWith('state:')
const isNotice = (topic: string, body: Uint8Array, kind?: number): boolean =>
  topic.startsWith('transfer:') && (kind === undefined || decodeStateNotice(body)?.kind === kind)
const failure = (code: GyreError['code']): Promise<never> =>
  Promise.reject(new GyreError(code, 'no'))

t.test('invalid state chunks and notifications are rejected without any effect', async (t) => {
  await withState(3, {}, async (world, [a, b, c]) => {
    const { protocol } = a.exchange
    const call = async (
      from: StatefulMember,
      topic: string,
      body: Uint8Array,
    ): Promise<boolean> => {
      const reply = await from.exchange.deps.messenger.callInternal('node-1', topic, body)
      return decodeSlotStateReply(reply)!.kept
    }
    const [slot] = a.ring.owned
    const part = (text: string, offset: number, length: number, more = {}, from = a) => {
      const state = { slot, length, offset, part: Buffer.from(text), transfer: 5, ...more }
      return call(from, protocol.partTopic, encodeSlotState(state))
    }
    const notice = (kind: number, slots: number[], transfer = 5, from = a) => {
      return call(from, protocol.noticeTopic, encodeStateNotice({ kind, slots, transfer }))
    }
    const malformed = [
      call(a, protocol.partTopic, Buffer.of(255)),
      call(a, protocol.noticeTopic, Buffer.of(255)),
      part('x', 0, 1, { slot: 64 }),
      notice(NOTICE.reserve, [64]),
      notice(NOTICE.reserve, []),
      notice(99, [1]),
    ]
    t.notOk((await Promise.all(malformed)).includes(true))
    t.equal(b.exchange.deps.messenger.counters.messagesMalformed, malformed.length)
    t.notOk(await part('x', 0, 2 ** 26 + 1), 'a state above the size limit is rejected')
    t.notOk(await part('lo', 3, 5), 'a chunk without a first chunk is rejected')
    t.equal(b.exchange.receiver.incoming.size, 0)
    t.ok(await part('hel', 0, 5))
    t.notOk(await part('lo', 2, 5), 'a chunk at the wrong offset is rejected')
    t.notOk(await part('lo', 3, 6), 'a chunk with another total length is rejected')
    t.notOk(await part('lo', 3, 5, {}, c), 'a chunk from another member is rejected')
    t.notOk(await part('lose', 3, 5), 'a chunk that exceeds the announced length is rejected')
    t.notOk(
      await part('hello', 0, 5, { transfer: 4 }),
      'a chunk of an earlier transfer is rejected',
    )
    t.notOk(
      await notice(NOTICE.reserve, [slot], 4),
      'a reservation of an earlier transfer is rejected',
    )
    await notice(NOTICE.cancel, [slot], 4)
    await notice(NOTICE.cancel, [slot], 5, c)
    t.ok(await part('lo', 3, 5), 'only the sender can cancel, and only this transfer')
    const large = a.ring.owned.slice(1, 5).map((one) => part('x', 0, 2 ** 26, { slot: one }))
    t.same(await Promise.all(large), [true, true, true, false], 'waiting states are bounded')
    await world.sleep(16_000)
    t.equal(b.exchange.receiver.incoming.size, 0, 'waiting states expire')
  })
})

t.test(
  'state that the receiver has dropped is sent again after ownership has changed',
  async (t) => {
    await withState(2, {}, async (_world, [a, b]) => {
      a.ring.finalize(({ slot }) => b.exchange.receiver.drop(slot))
      await a.cluster.leave()
      t.same([a.messages, b.messages, b.intact.length], [[], [], 64])
    })
  },
)

t.test('a state that the new owner does not confirm is reported', async (t) => {
  for (const leaves of [false, true]) {
    await withState(2, {}, async (world, [a, b]) => {
      const { owned } = a.ring
      a.ring.finalize(({ slot }) => b.exchange.receiver.drop(slot))
      intercept(b, (_to, topic, body) =>
        isNotice(topic, body) ? failure('UNREACHABLE') : undefined,
      )
      if (leaves) await a.cluster.leave()
      else a.cluster.setTraits({ weight: 0 })
      await world.sleep(10_000)
      t.same([a.lost, a.exchange.sender.unconfirmedCount], [owned, 0])
    })
  }
})

t.test('state chunks and receipts are retried after a failure', async (t) => {
  await withState(2, { slots: 8 }, async (_world, [a, b]) => {
    const failures = [() => failure('DEADLINE'), () => failure('BUSY'), async () => Buffer.of(255)]
    intercept(a, (_to, topic) => (isPart(topic) ? failures.pop()?.() : undefined))
    let receipts = 0
    intercept(b, (_to, topic, body) => {
      return isNotice(topic, body, NOTICE.receipt) && ++receipts < 3
        ? failure('CALL_LOST')
        : undefined
    })
    a.memory.set(a.ring.owned[0], 'x'.repeat(20_000_000))
    await a.cluster.leave()
    t.same([a.messages, b.messages, b.intact.length, failures], [[], [], 7, []])
  })
})

t.test('a state chunk that the receiver rejects is sent again', async (t) => {
  await withState(2, { slots: 8 }, async (_world, [a, b]) => {
    const refusals = [encodeSlotStateReply({ kept: false })]
    intercept(a, (_to, topic) => {
      return isPart(topic) && refusals.length > 0 ? Promise.resolve(refusals.pop()!) : undefined
    })
    await a.cluster.leave()
    t.same([a.messages, b.intact.length, refusals], [[], 8, []])
  })
})

t.test('an unreachable receiver delays a handoff only for a limited time', async (t) => {
  await withState(2, { slots: 8, drainMs: 300 }, async (_world, [a, b]) => {
    const [empty, ...others] = a.ring.owned
    a.memory.delete(empty)
    let reservations = 0
    intercept(a, (_to, topic, body) => {
      const isFirst = isNotice(topic, body, NOTICE.reserve) && ++reservations === 1
      return !isFirst && (isPart(topic) || isNotice(topic, body))
        ? failure('UNREACHABLE')
        : undefined
    })
    await a.cluster.leave()
    t.same([a.lost, b.ring.owned.length], [others, 8])
    t.match(a.faults[0].cause, { code: 'UNREACHABLE' })
  })
})

t.test(
  'no reservation or receipt is expected from a member that does not support them',
  async (t) => {
    await withState(2, {}, async (world, [a, b]) => {
      for (const member of [a, b]) member.exchange.removeNoticeHandler()
      a.memory.delete(a.ring.owned[0])
      a.ring.finalize(() => world.sleep(500))
      a.cluster.setTraits({ weight: 0 })
      await world.until(() => a.memory.size === 0, 2_000)
      a.cluster.setTraits({ weight: 1 })
      await world.sleep(2_000)
      await a.cluster.leave()
      t.same([a.messages, b.messages, b.intact.length], [[], [], 63])
    })
  },
)

t.test('state is still unpacked if the message that transfers ownership is lost', async (t) => {
  await withState(2, {}, async (world, [a, b]) => {
    const { ownershipDriver } = (a.ring as any).ringInstance
    const send = ownershipDriver.send.bind(ownershipDriver)
    ownershipDriver.send = (to: string, message: { kind: string }) => {
      if (message.kind !== 'flip') send(to, message)
    }
    a.cluster.setTraits({ weight: 0 })
    await world.until(() => b.ring.owned.length === 64, 5_000)
    await world.sleep(10_000)
    t.same([a.messages, b.messages, b.intact.length], [[], [], 64])
  })
})

t.test(
  'state from a sender that dies before ownership changes is freed and reported',
  async (t) => {
    await withState(3, {}, async (world, [a, b, c]) => {
      const { owned } = a.ring
      a.ring.finalize(forever)
      a.cluster.setTraits({ weight: 0 })
      await world.until(() => a.memory.size === 0, 2_000)
      await world.sleep(100)
      world.kill(0)
      await world.sleep(2_000)
      t.same(
        [b, c].map(({ exchange }) => exchange.receiver.incoming.size),
        [0, 0],
      )
      t.same(
        [...b.lost, ...c.lost].toSorted((x, y) => x - y),
        owned,
      )
    })
  },
)

t.test('a chunk that arrives after its handoff does not delay the next leave', async (t) => {
  await withState(2, {}, async (world, [a, b]) => {
    const chunk = { slot: b.ring.owned[0], length: 1, offset: 0, part: Buffer.of(1), transfer: 5 }
    const { deps, protocol } = a.exchange
    await deps.messenger.callInternal('node-1', protocol.partTopic, encodeSlotState(chunk))
    t.equal(b.exchange.receiver.incoming.size, 0)
    const startedAt = world.now
    await b.cluster.leave()
    t.ok(world.now - startedAt < 3_000, `the leave takes ${world.now - startedAt} ms`)
  })
})

t.test('a handoff between two owners of a slot does not delay the next leave', async (t) => {
  await withState(3, {}, async (world, [a, b, c]) => {
    const heal = world.partition([[0], [1, 2]])
    await world.sleep(20_000)
    heal()
    await world.sleep(20_000)
    for (const { exchange } of [a, b, c]) t.equal(exchange.receiver.incoming.size, 0)
    const startedAt = world.now
    await a.cluster.leave()
    t.ok(world.now - startedAt < 3_000, `the leave takes ${world.now - startedAt} ms`)
  })
})
