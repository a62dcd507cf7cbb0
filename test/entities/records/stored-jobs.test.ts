import t from 'tap'
import { MAX_DEPTH } from '../../../lib/base/exact-json.js'
import { JobCodec } from '../../../lib/entities/records/stored-jobs.js'
import { ValueCodec } from '../../../lib/entities/records/value-codec.js'

const ID = '0b5c7a52-6f3e-4d0a-9d57-3c1f2e8a4b69'
const END = `,"${ID}",1,""]`
const JOBS = [null, -0, '', END, [ID, 1, ''], '~ä\u{1F600}\ud800', { text: END.repeat(9) }]
const codec = new JobCodec('jobs', undefined)

t.test('the entry of a waiting job is the encoded list of its parts', async (t) => {
  const plain = new ValueCodec('jobs', undefined)
  const ends = [[''], ['00-trace'], ['', 0], ['00-trace', 7]] as [string, number?][]
  for (const value of JOBS) {
    for (const [trace, idsAt] of ends) {
      const [job, id, addedAt] = [value, ID, 1_800].map((part) => codec.encodePart(part))
      const waiting = { job, id, addedAt, trace, idsAt }
      const parts = [value, ID, 1_800, trace, ...(idsAt === undefined ? [] : [idsAt])]
      t.equal(codec.entryOf(waiting), plain.encode(parts, 'add', 'entry'))
      t.strictSame(codec.jobOf(codec.entryOf(waiting)), waiting)
    }
  }
})

t.test('a job is accepted exactly if a list of failures can contain it', async (t) => {
  const nested = (depth: number): unknown =>
    depth === 0 ? 0 : depth % 2 ? [nested(depth - 1)] : { a: nested(depth - 1) }
  const add = (job: unknown) => () => codec.encodeArguments([job], 'add')
  t.doesNotThrow(add(nested(MAX_DEPTH - 2)))
  t.throws(add(nested(MAX_DEPTH - 1)), { code: 'BAD_VALUE' })
  const longest = 2 ** 20 - 8_192 - JSON.stringify([{ job: '' }]).length
  t.doesNotThrow(add('x'.repeat(longest)))
  t.throws(add('x'.repeat(longest + 1)), { code: 'MESSAGE_TOO_LARGE' })
})
