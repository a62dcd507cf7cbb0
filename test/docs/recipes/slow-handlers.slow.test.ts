import { joinCluster } from 'gyre'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { failuresDuring, query, range, stopsIn } from '../../cluster/rings/slow-code.js'
import { printed } from '../blocks.js'

const AsyncFunction = (async () => {}).constructor

/** The recipe that the manual of 0.6.0 printed. */
const EXPLICIT_TIMEOUTS = `
  const cluster = await joinCluster({ leaveMs: 160_000 })
  const reports = cluster.ring('reports', { drainMs: 65_000 })
  reports.finalize(() => {})
  const build = reports.route('build')
  build.handle(({ key, signal }) => buildReport(key, signal))
  const requestReport = (key) => build.forward(key, undefined, { timeoutMs: 65_000 })
`
const PRINTED = `const cluster = await joinCluster()\n${printed('docs/guides/state-transfer.md', 'buildReport')}`

t.test("the guide's option lets a rolling restart finish every handler of 20 s", (t) =>
  restartAll(t, PRINTED, 20_000),
)
t.test('explicit timeouts let a rolling restart finish every handler of 30 s', (t) =>
  restartAll(t, EXPLICIT_TIMEOUTS, 30_000),
)

async function restartAll(t, code, handlerMs) {
  const start = new AsyncFunction(
    'joinCluster',
    'buildReport',
    `${code}return { cluster, reports, requestReport }`,
  )
  const [members, faults] = [[], []]
  const program = async ({ index }) => {
    const member = await start(joinCluster, (_key, signal) => query(handlerMs, signal))
    member.cluster.on('fault', ({ message }) => void faults.push(message))
    member.reports.each(stopsIn(1_000))
    members[index] = member
  }
  await simulate({ nodes: 3, seed: 1, program, limitMs: 1_200_000 }, async (world) => {
    await world.sleep(10_000)
    for (const index of range(3)) {
      const restart = async () => {
        await world.sleep(30_000)
        await members[index].cluster.leave()
        world.start(index)
        await world.sleep(130_000)
      }
      const request = (count) => members[(index + 1) % 3].requestReport(`key ${count % 6}`)
      t.same(await failuresDuring(restart(), 200, request), [])
    }
    t.same(faults, [])
  })
}
