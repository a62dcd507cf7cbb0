import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'
import { exchangeAddresses, NODES } from './two-clusters.js'

const SETTINGS = { nodes: NODES, checks: false, durationMs: 1_000_000 } as const

for (const hasEqualIds of [true, false]) {
  const ids = hasEqualIds ? 'equal' : 'different'
  t.test(`clusters with ${ids} ids exchange addresses without ending a member`, async (t) => {
    const seen = { exchanges: 0, refusals: 0, merges: 0 }
    for (let seed = 1; seed <= rounds(200, 30); seed++) {
      await simulate({ ...SETTINGS, seed }, async (world) => {
        const { sides, exchanges } = await exchangeAddresses(world, seed, hasEqualIds)
        const count = (code: string): number => sides[0].count(code) + sides[1].count(code)
        const hasMerged = sides.some((side, at) =>
          side.pods.some(({ cluster }) =>
            sides[1 - at].pods.some(({ cluster: { instance } }) =>
              cluster.members.some((member) => member.instance === instance),
            ),
          ),
        )
        const hasEnded = sides.some(({ sizes }) => sizes.includes(0))
        if (hasEnded || count('SUPERSEDED') > 0) t.fail(`seed ${seed}: a member has ended`)
        if (hasMerged !== count('CLUSTERS_MERGED') > 0) t.fail(`seed ${seed}: merged: ${hasMerged}`)
        seen.exchanges += exchanges
        seen.refusals += count('JOIN_REFUSED')
        seen.merges += Number(hasMerged)
      })
    }
    t.ok(
      seen.exchanges > 30 && (hasEqualIds ? seen.refusals : seen.merges) > 10,
      JSON.stringify(seen),
    )
  })
}
