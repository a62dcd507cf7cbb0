import t from 'tap'
import { decodeMessage, encodeMessage } from '../../../lib/adapters/socket-io/message-codec.js'
import { describeTypes, restoreTypes } from '../../../lib/adapters/socket-io/value-types.js'

const overWire = (data: object): any => decodeMessage(encodeMessage(data, 0), 0)

function roundTrip(packet: unknown): any {
  const data = overWire(describeTypes({ packet }))
  restoreTypes(data)
  return data.packet
}

const VALUES = [
  undefined,
  null,
  NaN,
  -Infinity,
  1.5,
  new Date(1_234),
  /a+/gi,
  Buffer.of(1),
  Uint8Array.of(1),
  Int16Array.of(1, -2, 3).subarray(1),
  new Set([new Date(0), Buffer.of(2)]),
  new Map<unknown, unknown>([[{ key: undefined }, new Map([[1, Float64Array.of(0.5)]])]]),
]

t.test('each type is restored wherever it is nested', async (t) => {
  for (const value of [...VALUES, 2n ** 70n]) {
    for (const packet of [value, [1, value], { data: [{ value }] }]) {
      t.strictSame(roundTrip(packet), packet)
    }
  }
  t.ok(Number.isNaN(roundTrip(new Date(NaN)).getTime()))
})

t.test('a release that ignores the types receives the same packet as without them', async (t) => {
  const packet = { data: [...VALUES, { toJSON: () => 'text' }, new DataView(new ArrayBuffer(1))] }
  t.strictSame(overWire(describeTypes({ packet })).packet, overWire({ packet }).packet)
})

t.test('the result of toJSON keeps its types, and the original is not modified', async (t) => {
  const packet = Object.freeze([{ toJSON: () => ({ at: new Date(0) }) }, new ArrayBuffer(1), 1n])
  t.strictSame(roundTrip(packet), [{ at: new Date(0) }, Buffer.of(0), 1n])
})

t.test('a description cannot be imitated, and cannot reach a prototype', async (t) => {
  const imitation = { types: [[['packet'], 'undefined', {}]] }
  t.strictSame(roundTrip(imitation), imitation)
  const named = roundTrip(Object.fromEntries([['__proto__', new Date(0)]]))
  t.same(
    [Object.getPrototypeOf(named) === Object.prototype, Object.keys(named)],
    [true, ['__proto__']],
  )
  const types = [[['packet', '__proto__', 'polluted'], 'Date', { packet: 0 }]]
  t.throws(() => restoreTypes({ packet: {}, types } as never), /invalid path/)
})

t.test('a value of an unknown type keeps its JSON form', async (t) => {
  const data = { packet: 'text', types: [[['packet'], 'Future', {}]] }
  restoreTypes(data as never)
  t.equal(data.packet, 'text')
})
