import t from 'tap'
import { type Depot, type DepotOptions, withDepot } from './depot.js'

async function warningsOf(
  options: DepotOptions,
  act?: (depot: Depot) => unknown,
): Promise<string[]> {
  const warnings: string[] = []
  const warn = ({ event, type }: any) => void warnings.push(`${event} ${type}`)
  const logger = { debug() {}, info() {}, warn, error() {} }
  await withDepot({ nodes: 1, cluster: { logger }, ...options }, async (depot) => {
    await act?.(depot)
    await depot.world.sleep(15_000)
    t.same(depot.faults, [])
  })
  return warnings.filter((one) => one.startsWith('task-'))
}

t.test('a rule for the group * causes a warning', async (t) => {
  const expected = ['task-group-literal jobs']
  t.same(await warningsOf({ taskLimits: [{ group: '*', running: 2 }] }), expected)
  t.same(await warningsOf({}, ({ tasks }) => tasks.pause({ group: '*' })), expected)
})

t.test('more than 100 limits cause a warning', async (t) => {
  const taskLimits = Array.from({ length: 101 }, (_, at) => ({ group: `${at}`, running: 2 }))
  t.same(await warningsOf({ taskLimits }), ['task-limits-many jobs'])
  t.same(await warningsOf({ taskLimits: taskLimits.slice(1) }), [])
})
