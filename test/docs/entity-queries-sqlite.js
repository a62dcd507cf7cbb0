import { createRequire } from 'node:module'
import { sqliteStore } from '../../lib/databases/sqlite/index.js'
import { checkView, sqlWith } from './entity-queries.js'

// entity-queries.real.test.ts runs this file on a Node.js that has `node:sqlite`.

const { DatabaseSync } = createRequire(import.meta.url)('node:sqlite')
const [file] = process.argv.slice(2)
const differences = await checkView(sqliteStore(file), async () => {
  const database = new DatabaseSync(file)
  database.exec(sqlWith('with recursive'))
  database.prepare(sqlWith('count(*)')).all()
  return database.prepare('select * from gyre_states').all()
})
console.log(JSON.stringify(differences))
