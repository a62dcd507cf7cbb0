import t from 'tap'
import { DATABASES, skip } from './databases.js'
import { checkRenewals, checkSource } from './source-contract.js'

t.jobs = 2

for (const [name, libraries] of Object.entries({
  PostgreSQL: ['pg', 'postgres'],
  Redis: ['ioredis', 'node-redis'],
})) {
  t.test(`members register and withdraw in ${name}`, { skip, timeout: 120_000 }, async (t) => {
    const { address } = await DATABASES[name](t)
    for (const library of libraries) await t.test(library, (t) => checkSource(t, library, address))
    await Promise.all(libraries.map((library) => checkRenewals(t, library, address)))
  })
}
