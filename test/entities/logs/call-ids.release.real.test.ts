import { join } from 'node:path'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { withServers } from '../../../bench/entities/servers.js'
import { noPostgres } from '../../support/postgres.js'
import { noRedis } from '../../support/redis.js'
import { kill, record, startMeters } from './meter-processes.js'
import { numbers } from './notebooks.js'

const BUILD = process.cwd()
const sorted = (values: number[]) => values.toSorted((a, b) => a - b)

// The trials mostly wait for failovers.
t.jobs = 4

for (const [system, skip] of [
  ['memory', undefined],
  ['sqlite', undefined],
  ['postgres', noPostgres],
  ['redis', noRedis],
] as const) {
  t.test(`ids survive kills, an export and an import (${system})`, { skip }, async (t) => {
    t.setTimeout(240_000)
    const folder = t.testdir()
    await withServers([system], async ([server]) => {
      let members = await startMeters(t, { server }, [BUILD, BUILD, BUILD])
      const [first, same] = await Promise.all(
        [0, 1].map((at) => record(members[at], 'acme', 0, 100)),
      )
      t.same([sorted(first), same], [numbers(1, 101), first], 'concurrent repetitions run once')
      const gone = await record(members[2], 'gone', 0, 20)
      t.equal(await members[2].run('call', 'gone', 'close', 'close'), 20)
      t.equal(await members[2].run('call', 'large', 'large', 'record', 2 ** 20 - 2), 1)

      const owns = await Promise.all(members.map((member) => member.run('owns', 'acme')))
      const [owner] = members.splice(owns.indexOf(true), 1)
      // The caller dies together with the owner, once the first of its calls has finished.
      const lost = numbers(100, 200).map((id) => owner.run('call', 'acme', `id-${id}`, 'record'))
      await Promise.any(lost)
      await kill(owner)
      const all = await record(members[0], 'acme', 0, 200)
      t.same([all.slice(0, 100), sorted(all)], [first, numbers(1, 201)], 'after a kill')

      const expectRemembered = async (member, message: string) => {
        t.same(await record(member, 'acme', 0, 200), all, message)
        t.same(await record(member, 'gone', 0, 20), gone)
        t.equal(await member.run('call', 'gone', 'close', 'close'), 20)
        t.equal(await member.run('call', 'large', 'large', 'record', 2 ** 20 - 2), 1)
        const totals = ['acme', 'gone'].map((key) => member.run('call', key, '', 'total'))
        t.same(await Promise.all(totals), [200, 0])
      }
      const file = join(folder, 'meters.jsonl')
      await members[0].run('export', file)
      await kill(...members)
      members = await startMeters(t, { server }, system === 'memory' ? [BUILD, BUILD] : [BUILD])
      if (system === 'memory') await members[0].run('import', file)
      await expectRemembered(members[0], 'after a restart of all members')
      t.same(sorted(await record(members[0], 'acme', 200, 300)), numbers(201, 301))
      await kill(...members)
    })
  })
}
