import t from 'tap'
import { type Depot, withDepot } from './depot.js'

const ledgerOf = ({ database }: Depot) =>
  database.tables.get('gyre:rules:jobs')!.get('gyre:shares')!
const taskLimits = [{ rate: 1 / 60 }]

/** Submits a task to an entity of this host. */
function submitTo({ hosts, starts }: Depot, host: number): Promise<void> {
  const keys = Array.from({ length: 100 }, (_, at) => `ann/${starts.length}-${at}`)
  const key = keys.find((one) => hosts[host].ring.owner(one)?.member.isSelf)!
  return hosts[host].get(key).submit('local', 50)
}

t.test('an idle host earns its next start without writing', async (t) => {
  await withDepot({ taskLimits }, async (depot) => {
    const { world, starts } = depot
    await submitTo(depot, 0)
    await world.sleep(3_000)
    const { etag } = ledgerOf(depot)
    await world.sleep(55_000)
    t.equal(ledgerOf(depot).etag, etag)
    await world.sleep(5_000)
    t.equal(ledgerOf(depot).data, '[]')
    await submitTo(depot, 0)
    await t.resolves(world.until(() => starts.length === 2, 500))
  })
})

t.test('a busy host respects the entry of an idle host, which is not renewed', async (t) => {
  await withDepot({ taskLimits }, async (depot) => {
    const { world, starts } = depot
    const idleEntry = () => JSON.parse(ledgerOf(depot).data).find(({ id }: any) => id === 'node-0')
    await submitTo(depot, 0)
    await world.sleep(20_000)
    const { stamp } = idleEntry()
    await submitTo(depot, 1)
    await world.sleep(38_000)
    t.same([idleEntry().stamp, starts.length], [stamp, 1])
    await t.resolves(world.until(() => starts.length === 2, 4_000))
  })
})

for (const end of ['crashes', 'closes the type']) {
  t.test(`the rate of an idle host that ${end} goes to other hosts`, async (t) => {
    await withDepot({ taskLimits: [{ rate: 0.1 }] }, async (depot) => {
      const { world, starts } = depot
      await submitTo(depot, 2)
      await world.sleep(2_000)
      await depot.submit('bob', 20, 50)
      await depot.tasks.pause()
      await world.sleep(1_000)
      if (end === 'crashes') world.crash(2)
      else await depot.hosts[2].close()
      await depot.tasks.resume()
      await t.resolves(world.until(() => starts.length === 6, 65_000))
    })
  })
}
