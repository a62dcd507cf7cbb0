import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import '../../support/children.js'
import { noPostgres } from '../../support/postgres.js'
import { noRedis } from '../../support/redis.js'

// `npm run test:soak -- entity-listing` lists a million keys, and also limits the time of a block.

t.jobs = 3

for (const [store, skip] of [
  ['memory', undefined],
  ['redis', noRedis],
  ['postgres', noPostgres],
] as const) {
  t.test(`three processes list every key once (${store})`, { skip }, async (t) => {
    const settings = ['parts=listing', `stores=${store}`, 'listedKeys=3000', 'maxBlockMs=60000']
    const args = ['--import=./test/typescript.mjs', 'bench/main.js', 'entities', '--json']
    args.push(...settings.map((setting) => `--set=${setting}`))
    const { stdout } = await promisify(execFile)(process.execPath, args)
    t.has(JSON.parse(stdout).entities.listing[store], { keys: 3_000, lost: 0, duplicated: 0 })
  })
}
