import t from 'tap'
import { ringSettings } from '../../../lib/cluster/rings/options/ring-settings.js'
import { SlotStates } from '../../../lib/cluster/rings/slots/state-transfer.js'
import type { OwnSlot } from '../../../lib/cluster/rings/slots/own-slot-handle.js'
import type { RingParts } from '../../../lib/cluster/rings/slots/ring-events.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { decodeSlotStateReply, encodeSlotState } from '../../../lib/wire/index.js'

// What another member sends as the state of a slot.

t.test('parts of a state that do not fit are refused, and change nothing', async (t) => {
  let take = (_bytes: Uint8Array, _from: string): Uint8Array => Buffer.of()
  const counters = { messagesMalformed: 0 }
  const messenger = {
    counters,
    handlers: {
      addInternal: (_topic: string, answer: typeof take) => {
        take = answer
        return () => {}
      },
    },
  }
  const parts = { messenger, runtime: systemRuntime } as unknown as RingParts
  const states = new SlotStates(parts, {
    name: 'r',
    wireName: 'r',
    settings: ringSettings('r', {}),
  })
  const got: string[] = []
  states.carry({ release: () => {}, acquire: (_own, state) => void got.push(String(state)) })
  const part = (text: string, offset: number, length: number, from = 'a'): boolean | undefined => {
    const state = { slot: 1, length, offset, part: Buffer.from(text) }
    return decodeSlotStateReply(take(encodeSlotState(state), from))?.kept
  }
  t.equal(decodeSlotStateReply(take(Buffer.of(255), 'a'))?.kept, false)
  t.equal(counters.messagesMalformed, 1)
  t.equal(part('x', 0, 2 ** 26 + 1), false, 'longer than any may be')
  t.equal(part('lo', 3, 5), false, 'a part without its begin')
  t.equal(part('hel', 0, 5), true)
  t.equal(part('lo', 2, 5), false, 'at another place')
  t.equal(part('lo', 3, 6), false, 'of another length')
  t.equal(part('lo', 3, 5, 'b'), false, 'from another member')
  t.equal(part('lose', 3, 5), false, 'longer than it said')
  t.equal(part('lo', 3, 5), true)
  const own = { slot: 1 } as OwnSlot
  await states.unpack(own, 'a')
  await states.unpack(own, 'a')
  part('hel', 0, 5)
  await states.unpack(own, 'a')
  t.same(got, ['hello', 'undefined', 'undefined'], 'only a whole one is unpacked, and once')
})
