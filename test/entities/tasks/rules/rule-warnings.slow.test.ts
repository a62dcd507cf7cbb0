import t from 'tap'
import { type DepotOptions, withDepot } from './depot.js'

async function warningsOf(options: DepotOptions): Promise<string[]> {
  const warnings: string[] = []
  const warn = ({ event, type }: any) => void warnings.push(`${event} ${type}`)
  const logger = { debug() {}, info() {}, warn, error() {} }
  await withDepot({ nodes: 1, cluster: { logger }, ...options }, async (depot) => {
    await depot.world.sleep(15_000)
    t.same(depot.faults, [])
  })
  return warnings.filter((one) => one.startsWith('task-'))
}

t.test('a new rule for the group * is refused, but a stored one can be removed', async (t) => {
  const refusal = { code: 'BAD_OPTION', message: /"\*" is not a wildcard; omit the group/ }
  await withDepot({ nodes: 1 }, async (depot) => {
    const { tasks, database } = depot
    await t.rejects(tasks.pause({ group: '*' }), refusal)
    await t.rejects(tasks.limit({ group: '*', running: 2 }), refusal)
    await t.rejects(depot.start(1, { taskLimits: [{ group: '*', running: 2 }] }), refusal)
    const data = JSON.stringify({ revision: 1, rules: [{ group: '*', paused: true, since: 1 }] })
    database.tables.get('gyre:rules:jobs')!.set('gyre:rules', { etag: 'old', data })
    t.match(await tasks.resume({ group: '*' }), { isChanged: true, rules: { length: 0 } })
  })
})

t.test('more than 100 limits cause a warning', async (t) => {
  const taskLimits = Array.from({ length: 101 }, (_, at) => ({ group: `${at}`, running: 2 }))
  t.same(await warningsOf({ taskLimits }), ['task-limits-many jobs'])
  t.same(await warningsOf({ taskLimits: taskLimits.slice(1) }), [])
})
