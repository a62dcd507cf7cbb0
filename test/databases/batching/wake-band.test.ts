import t from 'tap'
import { WakeBand, encodeText } from '../../../lib/databases/batching/index.js'
import { hashKey } from '../../../lib/rings/placement/index.js'

const bandOf = (slots: number, mayCode = true): WakeBand => {
  return new WakeBand({ slots } as never, { isPlacedByKey: mayCode })
}

t.test(
  'a waiting row is in the ranges of its own slot, whatever the number of slots',
  async (t) => {
    const misplaced: string[] = []
    for (let bits = 0; bits <= 16; bits++) {
      const band = bandOf(2 ** bits)
      for (const key of [
        'a',
        'zoë',
        '"quoted"',
        ...Array.from({ length: 50 }, (_, n) => `k${n}`),
      ]) {
        const own = Math.floor((hashKey(key) >>> 0) / 2 ** (32 - bits))
        const stored = band.encode(encodeText(key), 0)
        const lists = (slot: number): boolean => {
          const ranges = band.rangesOf(2e12, { limit: 1, slots: [slot] })
          return ranges.some(([from, until]) => stored >= from && stored <= until)
        }
        if (!lists(own) || lists(own + 1) || (own > 0 && lists(own - 1))) misplaced.push(key)
      }
    }
    t.same(misplaced, [])
  },
)

t.test('only the wake time 0 is coded, and only while all hosts understand it', async (t) => {
  t.equal(bandOf(8).encode('ann', 0), 1e11 + (hashKey('ann') >>> 16), 'the format is fixed')
  for (const time of [-1, 1, 1e11 - 1, 1e11 + 65_536, 2e12])
    t.same([bandOf(8).encode('ann', time), bandOf(8).decode(time)], [time, time])
  for (const band of [bandOf(8, false), new WakeBand()]) {
    t.same([band.encode('ann', 0), band.encode('ann', 1e11 + 0.5)], [0, 0])
    t.equal(band.decode(bandOf(8).encode('ann', 0)), 0)
  }
})

t.test('a table that may be wrapped lists the whole band, and a poll none of it', async (t) => {
  const band = new WakeBand({ slots: 8 } as never)
  t.notOk(band.listsBySlot)
  t.same(band.rangesOf(2e12, { limit: 1, slots: [3] }), [[-Infinity, 2e12]])
  t.same(band.rangesOf(2e12, { limit: 1, from: 1 }), [
    [1, 1e11 - 1],
    [1e11 + 65_536, 2e12],
  ])
  t.same(band.rangesOf(-1, { limit: 1 }), [[-Infinity, -1]])
})

t.test('the ranges of a listing are limited, and still contain every slot', async (t) => {
  const slots = Array.from({ length: 5_000 }, (_, at) => at * 10 + (at % 7))
  const ranges = bandOf(65_536).rangesOf(1, { limit: 1, slots })
  const isListed = (slot: number) => ranges.some(([a, b]) => 1e11 + slot >= a && 1e11 + slot <= b)
  t.ok(ranges.length <= 1_024, `${ranges.length} ranges`)
  t.ok(slots.every(isListed))
})
