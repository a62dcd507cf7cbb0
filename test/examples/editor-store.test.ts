import { readdirSync, statSync, symlinkSync } from 'node:fs'
import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import t from 'tap'
import { fileStore } from '../../examples/editor/store.js'
import { posix } from '../support/systems.js'

const contentsOf = async (store) => (await store.open('notes')).updates.map(String).toSorted()

t.test('a save deletes only the files that its owner has merged', async (t) => {
  const root = t.testdir({ notes: { '1.yjs': 'a' } })
  const store = fileStore(root)
  const [first, second] = [await store.open('notes'), await store.open('notes')]
  t.same(first.updates.map(String), ['a'], 'a file of version 0.3.0 is loaded')
  await first.save('ab', '1')
  await second.save('ac', '2')
  await second.save('acd', '2')
  t.same(await contentsOf(store), ['ab', 'acd'])
  t.equal(readdirSync(join(root, 'notes')).length, 2)
})

t.test(
  'a document opens although another owner replaces a file that was just listed',
  async (t) => {
    const store = fileStore(t.testdir({ notes: { '1.yjs': 'a' } }))
    const other = await store.open('notes')
    const { readdir } = files
    function replaceReaddir(replacement) {
      files.readdir = replacement
      syncBuiltinESMExports()
    }
    replaceReaddir((dir) => {
      replaceReaddir(readdir)
      return readdir(dir).finally(() => other.save('ab', '2'))
    })
    t.same(await contentsOf(store), ['ab'])
  },
)

t.test('a document whose file stays unreadable does not open', async (t) => {
  const root = t.testdir({ notes: {} })
  symlinkSync(join(root, 'missing'), join(root, 'notes/1.yjs'), 'junction')
  await t.rejects(contentsOf(fileStore(root)), { code: 'ENOENT' })
})

t.test('other users cannot read a document', posix, async (t) => {
  const root = t.testdir()
  await (await fileStore(root).open('notes')).save('a', '1')
  const dir = join(root, 'notes')
  t.equal(statSync(dir).mode & 0o777, 0o700)
  t.equal(statSync(join(dir, readdirSync(dir)[0])).mode & 0o777, 0o600)
})
