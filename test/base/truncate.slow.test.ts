import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { truncate } from '../../lib/base/truncate.js'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc')

/** Returns the heap that the starts of 20 texts of 1 MB retain, in MB. */
function retainedBy(shorten: (text: string) => string): number {
  collect()
  const before = process.memoryUsage().heapUsed
  const starts = Array.from({ length: 20 }, (_, n) => shorten(JSON.stringify(`${n}`.padEnd(1e6))))
  collect()
  return starts.length && (process.memoryUsage().heapUsed - before) / 1e6
}

t.test('a truncated text has the same start as its original', async (t) => {
  const texts = ['', 'abc', 'abcd', 'ab😀'].map((text) => truncate(text, 3))
  t.same(texts, ['', 'abc', 'abc', 'ab\ud83d'])
})

t.test('a truncated text does not keep its original alive', async (t) => {
  t.ok(retainedBy((text) => truncate(text, 100)) < 5)
  t.ok(retainedBy((text) => truncate(text.slice(0, 50), 100)) < 5, 'nor that of a slice')
  t.ok(retainedBy((text) => text.slice(0, 100)) > 15, 'unlike a slice')
})
