import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { rowOf } from '../../../lib/entities/records/entity-record.js'
import { normalizeRecord } from '../../../lib/entities/records/record-normalizer.js'
import { parseRecord } from '../../../lib/entities/records/record-parser.js'
import { ValueCodec } from '../../../lib/entities/records/value-codec.js'
import { withMembers } from '../members.js'

const MESSAGE = { type: 'stock', key: 'tea', method: 'take', args: ['1'], caller: 'c', seq: 4 }
const RECORD = {
  format: 1,
  version: 2,
  receipts: [['c', 7, 9_000, [[7, '', '"a,\\"state\\":"']]]],
  alarm: { at: 5_000 },
  outbox: [MESSAGE],
  state: { text: '€ "}\\', state: [1, { state: null }] },
}
const HEAD = '{"format":1,"version":1,"receipts":[]'
const edit = (members: object): string => JSON.stringify({ ...RECORD, ...members })

function permutations<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]]
  return items.flatMap((item, at) => {
    return permutations(items.toSpliced(at, 1)).map((rest) => [item].concat(rest))
  })
}

t.test('every order of members, whitespace and escape reads as the same record', async (t) => {
  const canonical = JSON.stringify(RECORD)
  const results = new Set<string>()
  for (const members of permutations(Object.entries(RECORD))) {
    const compact = JSON.stringify(Object.fromEntries(members))
    const indented = JSON.stringify(Object.fromEntries(members), undefined, '\t')
    const escaped = compact.replaceAll('"state":', '"st\\u0061te":').replace('€', '\\u20ac')
    for (const text of [compact, ` ${indented}`, `${compact}\r\n`, escaped]) {
      results.add(normalizeRecord(text).data)
    }
  }
  t.same([...results], [canonical])
})

t.test('the state is kept exactly as it was written', async (t) => {
  const state = '{"b": -0, "2": 1.0, "id": 12345678901234567891, "far": 1e999}'
  t.equal(parseRecord(`{"state" : ${state} ,${HEAD.slice(1)}}`).state, state)
  t.equal(normalizeRecord(`${HEAD},"state":[-0.0, 1.0]}`).data, `${HEAD},"state":[-0,1]}`)
  t.equal(parseRecord(`${HEAD}}\n`).state, '')
})

t.test('a member named state inside a receipt is not the state', async (t) => {
  const receipts = [['c', 7, 9_000, [[7, '', { name: 'Error', message: '', state: 'sold' }]]]]
  t.equal(parseRecord(edit({ receipts, state: 1 })).state, '1')
  t.equal(parseRecord(edit({ receipts, state: undefined })).state, '')
})

t.test('two entities with the same state do not share an object', async (t) => {
  const codec = new ValueCodec('carts', undefined)
  const { state } = parseRecord(edit({}))
  const values = [codec.decode(state), codec.decode(state)]
  t.same(values, [RECORD.state, RECORD.state])
  t.not(values[0], values[1])
})

t.test('optional members are validated and kept', async (t) => {
  const data = edit({
    receipts: [['c', 7, 9_000, [[7, '', null, 3]]]],
    alarm: { at: 5_000, failures: 1, attempts: 2, caller: 'c', seq: 1 },
    outbox: [{ ...MESSAGE, sentAt: 1, retryAt: 2, attempts: 3 }],
  })
  t.equal(rowOf(parseRecord(data), '')?.data, data)
  t.doesNotThrow(() => parseRecord(edit({ receipts: [['c', 7, 9_000, [], [1, 2]]], later: 1 })))
})

t.test('an invalid record is reported as damaged, with the reason', async (t) => {
  const receipts = [1, ['c'], ['c', 1, 1, 1], ['c', 1, 1, [], [-1]], [1, 1, 1, []]]
  const calls = [1, [1, ''], [1, '', {}], [1, '', '', 'x'], ['1', '', ''], [1, 1, '']]
  const invalid: Record<string, unknown[]> = {
    format: [undefined, '1'],
    version: [undefined, 1.5],
    receipts: [
      undefined,
      ...receipts.map((one) => [one]),
      ...calls.map((one) => [['c', 1, 1, [one]]]),
    ],
    expiredUpTo: [null],
    alarm: [null, 5, { at: '1' }, { at: 1, attempts: -1 }, { at: 1, caller: 'c' }],
    outbox: [
      {},
      [null],
      ...['key', 'args', 'seq', 'sentAt', 'retryAt', 'attempts'].map((name) => [
        { ...MESSAGE, [name]: -1 },
      ]),
    ],
    encoded: [5, 'beside the state'],
  }
  for (const [name, values] of Object.entries(invalid)) {
    for (const value of values) {
      t.throws(() => parseRecord(edit({ [name]: value })), new RegExp(`damaged: "${name}" is`))
    }
  }
  const texts = [
    [`${HEAD},"state":{"a":1,}}`, /not valid JSON/],
    [`${HEAD},"state":}`, /not valid JSON/],
    [`${HEAD},"state":12`, /not valid JSON/],
    ['', /not valid JSON/],
    ['null', /not a JSON object/],
    ['{ } ', /"format" is missing/],
    [`${HEAD},"state":1,"state":2}`, /more than once/],
    [`${HEAD}, "state":1,"state":2}`, /more than once/],
    [`${HEAD},"State":{"items":[]}}`, /unknown member "State"/],
  ] as const
  for (const [text, message] of texts) t.throws(() => parseRecord(text), message, text)
})

t.test('a record that its entity could not use is not normalised', async (t) => {
  const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`
  const withState = (state: string): string => `${HEAD},"state":${state}}`
  const large = JSON.stringify('€'.repeat(200_000))
  const texts = [
    [withState(`[${large},${large}]`), /the state has 1200007 bytes/],
    [edit({ state: undefined, encoded: large + large }), /the state has 1200005 bytes/],
    [edit({ outbox: [{ ...MESSAGE, args: [large, large] }] }), /arguments of a message has/],
    [edit({ outbox: [{ ...MESSAGE, args: ['tea'] }] }), /argument of a message is not valid JSON/],
    [edit({ receipts: [['c', 1, 1, [[1, '', nested(501)]]]] }), /result .* is nested more/],
    [withState(nested(501)), /nested more than 500/],
    [withState(`[${'{},'.repeat(2 ** 19)}0]`), /too many arrays and objects/],
    [withState('1e999'), /infinite number/],
    [withState('[-9007199254740993]'), /integer that JavaScript would round/],
  ] as const
  for (const [text, message] of texts) t.throws(() => normalizeRecord(text), message)
  const exact =
    '[12345678901234567000, 1180591620717411303424, 0.10000000000000001, "9007199254740993"]'
  for (const state of [exact, nested(500), large.replaceAll('€', '\\u20ac')]) {
    t.equal(normalizeRecord(withState(state)).data, withState(JSON.stringify(JSON.parse(state))))
  }
  t.same(normalizeRecord(`${HEAD} }`), { data: `${HEAD}}`, wakeAt: undefined, stateVersion: 0 })
})

t.test('an entity runs on a record that was reformatted in the database', async (t) => {
  class Counter extends Entity {
    state = 0
    add(): number {
      return ++this.state
    }
  }
  await withMembers(1, async (members) => {
    const [counters] = await members.open('counters', Counter)
    await members.put('counters', 'a', '{"state": 41, "format": 1, "version": 1, "receipts": []}')
    t.equal(await counters.get('a').add(), 42)
    t.match((await members.row('counters', 'a'))?.data, /^{"format":1,.*,"state":42}$/)
  })
})
