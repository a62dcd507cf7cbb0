import t from 'tap'
import { DATABASES, skip } from './databases.js'
import { checkSource } from './source-contract.js'

for (const [name, libraries] of Object.entries({
  PostgreSQL: ['pg', 'postgres'],
  Redis: ['ioredis', 'node-redis'],
})) {
  t.test(`members register and withdraw in ${name}`, { skip, timeout: 120_000 }, async (t) => {
    const { address } = await DATABASES[name](t)
    for (const library of libraries) await t.test(library, (t) => checkSource(t, library, address))
  })
}
