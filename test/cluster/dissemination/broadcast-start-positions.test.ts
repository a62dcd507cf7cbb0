import t from 'tap'
import type { SequencePoint } from '../../../lib/cluster/dissemination/ordered-delivery.js'
import { BroadcastStartPositions } from '../../../lib/cluster/dissemination/broadcast-start-positions.js'
import type { Runtime } from '../../../lib/runtime/index.js'

t.test(
  'a new member retries the request for its starting offset until the sender knows the member',
  async (t) => {
    let answer = (_from: string): Uint8Array => Buffer.of()
    let waits = true
    let recover = (): boolean => true
    const asked: string[] = []
    const entered: SequencePoint[] = []
    const answers: (() => Uint8Array)[] = []
    const places = new BroadcastStartPositions({
      runtime: {
        after: (_ms: number, then: () => void) => (queueMicrotask(then), () => {}),
      } as Runtime,
      messenger: {
        callInternal: async (to: string) => {
          asked.push(to)
          return (answers.shift() ?? (() => answer('us')))()
        },
        handlers: {
          addInternal: (
            _topic: string,
            handler: (body: Uint8Array, from: string) => Uint8Array,
          ) => {
            answer = (from) => handler(Buffer.of(), from)
            return () => {}
          },
        },
      } as never,
      broadcasts: { place: { origin: 'them', run: 3, sequence: 7 } },
      recover: async () => recover(),
      orderedDelivery: { waits: () => waits, enter: (place) => void entered.push(place) },
    })
    answers.push(
      () => {
        throw new Error('who are you?')
      },
      () => answer('us'),
      () => {
        places.note('us')
        return answer('us')
      },
    )
    await places.ask('them')
    t.equal(asked.length, 3)
    t.match(entered, [{ origin: 'them', run: 3, sequence: 7 }])
    places.forget('us')
    await places.ask('them')
    t.equal(asked.length, 8, 'the request is attempted at most five times')
    waits = false
    await places.ask('them')
    t.equal(asked.length, 8, 'no request is sent once the gap has closed')
    places.note('us')
    waits = true
    recover = () => false
    await places.ask('them')
    t.equal(entered.length, 1, 'nothing is skipped while the sender cannot be asked for it')
    recover = () => !(waits = false)
    await places.ask('them')
    t.equal(entered.length, 1, 'nothing is skipped once the gap has closed')
  },
)
