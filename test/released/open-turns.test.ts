import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { withServers } from '../../bench/entities/servers.js'
import { kill, startMeters } from '../entities/logs/meter-processes.js'
import type { MemberProcess } from '../support/member-process.js'
import { noPostgres } from '../support/postgres.js'
import { noRedis } from '../support/redis.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const [OLD, NEW] = [built(PREVIOUS_RELEASE), process.cwd()]
const release = nameOf(PREVIOUS_RELEASE)
const BILLS = 24

/** Kills the owner of some bills after their nested writes. Returns the distinct results and totals. */
async function interruptBills(victim: MemberProcess, others: MemberProcess[], prefix: string) {
  const keys: string[] = []
  for (let at = 0; keys.length < BILLS; at++)
    if (await victim.run('owns', `${prefix}${at}`)) keys.push(`${prefix}${at}`)
  await victim.run('stall')
  const bills = keys.map((key, at) => others[at % 2].run('call', key, at & 2 ? 'id' : '', 'bill'))
  await until(async () => (await victim.run('stall')) === BILLS, 30_000)
  await kill(victim)
  const results = await Promise.all(bills)
  const all = keys.flatMap((key) => [key, `${key}/wallet`])
  const totals = await Promise.all(all.map((key) => others[0].run('call', key, '', 'total')))
  return [...new Set([...results, ...totals])]
}

// The trials mostly wait for failovers.
t.jobs = 4

for (const [system, skip] of [
  ['memory', undefined],
  ['sqlite', undefined],
  ['postgres', noPostgres],
  ['redis', noRedis],
] as const) {
  const title = `this build and ${release} finish each other's interrupted turns (${system})`
  t.test(title, { skip }, async (t) => {
    t.setTimeout(240_000)
    await withServers([system], async ([server]) => {
      const [old, victim, current] = await startMeters(t, { server }, [OLD, NEW, NEW])
      t.same(await interruptBills(victim, [old, current], 'new'), [1], 'turns of this build')
      const [, , added] = await startMeters(t, { server }, [OLD], [old, current])
      t.same(await interruptBills(old, [added, current], 'old'), [1], 'turns of the release')
      await kill(added, current)
    })
  })
}
