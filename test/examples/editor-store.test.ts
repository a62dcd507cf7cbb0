import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readFiles } from '../../examples/editor/store.js'

t.test('every complete file of a document is imported', async (t) => {
  const root = t.testdir({ notes: { '1.yjs': 'a', '2-x.yjs': 'b', '3-y.yjs.tmp': 'c' } })
  t.same((await readFiles(root, 'notes')).map(String).toSorted(), ['a', 'b'])
  t.same(await readFiles(root, 'new'), [])
})

t.test('a document whose file is unreadable does not open', async (t) => {
  const root = t.testdir({ notes: {} })
  symlinkSync(join(root, 'missing'), join(root, 'notes/1.yjs'), 'junction')
  await t.rejects(readFiles(root, 'notes'), { code: 'ENOENT' })
})
