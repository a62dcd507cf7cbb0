import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { directory } from '../cluster/rings/voting-nodes.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// An owner loses its quorum while its handlers run, and its caller runs the other build.

const [OLD, NEW] = [built(PREVIOUS_RELEASE), process.cwd()]
const KEYS = Buffer.alloc(32, 7).toString('base64')
const RING = { slots: 1, role: 'owner', mode: 'majority', voters: ['owner', 'voter'] }

t.jobs = 2
for (const [role, ownerBuild, callerBuild] of [
  ['caller', NEW, OLD],
  ['owner', OLD, NEW],
]) {
  t.test(
    `only an idempotent request is retried after an interruption if the ${role} runs ${nameOf(PREVIOUS_RELEASE)}`,
    async (t) => {
      const [seeds, dir] = [[], directory(t)]
      const join = async (id, folder) => {
        const { joinCluster } = await loadBuild(folder, ['.'])
        const options = { id, roles: [id], keys: KEYS, bind: '127.0.0.1:0', seeds: [...seeds] }
        const cluster = await joinCluster({ ...options, snapshot: `${dir}/${id}.json` })
        t.teardown(() => cluster.close())
        seeds.push(cluster.self.endpoint)
        return {
          cluster,
          route: cluster
            .on('fault', () => {})
            .ring('jobs', RING)
            .route('work'),
        }
      }
      const owner = await join('owner', ownerBuild)
      const [caller, voter] = [await join('caller', callerBuild), await join('voter', NEW)]
      let runs = 0
      owner.route.handle(({ signal }) => (++runs > 2 ? 'retried' : sleep(60_000, 0, { signal })))
      const [plain, repeatable] = [false, true].map((idempotent) => {
        return caller.route
          .forward('k', 0, { idempotent, timeoutMs: 60_000 })
          .catch((error) => error)
      })
      await until(() => runs === 2, 30_000)
      await voter.cluster.close()
      t.match(await plain, { code: 'HANDLER_FAILED', cause: { name: 'AbortError' } })
      await join('voter', NEW)
      t.same([await repeatable, runs], ['retried', 3])
    },
  )
}
