import t from 'tap'
import { departureCheck, interruptionCheck } from '../../entities/entity-sweeps.js'
import { MAX_DATABASE_CUT_MS } from '../../entities/interruption-run.js'
import { INTERRUPTION_PLANTS } from '../../plants/interruption-plants.js'
import { type Finding, testBugs, violationOf } from './bug-search.js'

const CUT = { hosts: 3, store: 'database', ways: 'both', forMs: 8_000, isFatal: false } as const

const FINDINGS: Readonly<Record<string, Finding>> = {
  'blames-owners-when-isolated': [interruptionCheck({ ...CUT, victim: 'web' }), /died or hung/],
  'trusts-idle-records': [
    interruptionCheck({ ...CUT, victim: 'host', isFatal: true }),
    /a watcher is stale/,
  ],
  'ignores-paused-hosts': [
    departureCheck({
      roles: ['leaves', 'leaves', 'pauses'],
      backups: 1,
      atMs: { drains: 0, pauses: 0, leaves: 5_000 },
      pauseMs: 9_000,
    }),
    /were lost|timed out/,
  ],
}

testBugs(INTERRUPTION_PLANTS, FINDINGS)

t.test('a host that also loses its database fails no call', async (t) => {
  const check = interruptionCheck({
    ...CUT,
    victim: 'host',
    forMs: MAX_DATABASE_CUT_MS,
    cutsDatabase: true,
  })
  for (const seed of [1, 2]) t.equal(await violationOf(check, seed), undefined)
})
