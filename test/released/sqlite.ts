// Checks that a SQLite file survives an update from a release and a rollback. entities.test.ts runs
// this program in a Node.js that has `node:sqlite`, as `sqlite.ts COMMIT FOLDER`.
import { deepStrictEqual } from 'node:assert'
import { join } from 'node:path'
import { contentsOf, fillBank, readBank, type StoreFactory, withBank } from './entity-programs.js'
import { built } from './releases.js'

const [commit, folder] = process.argv.slice(2)
const [old, today] = [built(commit), process.cwd()]

for (const [name, writer, reader] of [
  ['update', old, today],
  ['rollback', today, old],
]) {
  const store: StoreFactory = (gyre) => gyre.sqliteStore(join(folder, `${name}.db`))
  await withBank(commit, writer, store, 'writer', fillBank)
  deepStrictEqual(await withBank(commit, reader, store, 'reader', readBank), contentsOf(commit))
  console.log(name)
}
