import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { Rng } from '../../lib/base/rng.js'
import { withoutNamespaces } from '../support/namespace.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { Callers } from './overlapping-faults/callers.js'
import { FAULT_NAMES, FaultInjector } from './overlapping-faults/faults.js'
import { Fleet } from './overlapping-faults/fleet.js'

// Runs a service with entities in network namespaces, injects pairs of overlapping faults, and checks
// the history that its callers saw. CI injects each kind of fault once, and the soak check 100 faults:
//
//     npm run test:soak -- overlapping-faults -- [memory|postgres] [SEED]
//
// A seed repeats the schedule of the faults, but not the timing of the processes.

const STORES = ['memory', 'postgres']
const [faultCount, onlyStore, givenSeed] = process.argv.slice(2)
const isSoak = faultCount !== undefined
const pairs = Math.ceil(Number(faultCount ?? FAULT_NAMES.length) / 2)
const seed = Number(givenSeed ?? (isSoak ? Date.now() % 1_000_000 : 1))
const timeout = 600_000 + pairs * 20_000
if (onlyStore !== undefined && !STORES.includes(onlyStore)) {
  throw new Error(`expected one of ${STORES.join(', ')}, got "${onlyStore}"`)
}

t.setTimeout(STORES.length * timeout)
// The short form mostly waits for faults to end, so its stores run at the same time.
t.jobs = isSoak ? 1 : STORES.length

for (const store of onlyStore === undefined ? STORES : [onlyStore]) {
  const skip = withoutNamespaces() || (store === 'postgres' && noPostgres)
  const title = `calls stay linearizable through ${2 * pairs} overlapping faults (${store}, seed ${seed})`
  t.test(title, { skip, timeout }, async (t) => {
    const database = store === 'postgres' ? await startPostgres() : undefined
    t.teardown(() => database?.stop())
    const fleet = new Fleet(t)
    const callers = new Callers(fleet)
    const injector = new FaultInjector(fleet, callers, new Rng(seed), isSoak)
    try {
      if (database !== undefined) await fleet.useDatabase(database)
      await injector.restore()
      for (let pair = 0; pair < pairs; pair++) {
        await injector.injectPair()
        await injector.restore()
      }
      await callers.stop()
      t.same(await callers.findUnservedKeys(), [], 'every key is served after the faults')
    } catch (error) {
      t.error(error, 'the cluster recovers from every pair of faults')
    } finally {
      await Promise.all([callers.stop(), fleet.stop()])
    }

    const violations = callers.findViolations()
    const reasons = violations.slice(0, 3).map(({ key, reason }) => `${key}: ${reason}`)
    t.same(reasons, [], `the history is linearizable (violations on ${violations.length} keys)`)
    const answered = callers.operations.filter(({ output }) => output !== undefined).length
    const summary = `${answered} of ${callers.operations.length} calls succeeded`
    t.ok(answered > callers.operations.length / 2, `${summary}; ${JSON.stringify(callers.errors)}`)
    t.same(new Set(injector.injected), new Set(FAULT_NAMES), 'every kind of fault was injected')
    if (t.passing()) return

    const folder = mkdtempSync(join(tmpdir(), 'gyre-overlapping-faults-'))
    writeFileSync(join(folder, 'journal.txt'), fleet.journal.join('\n'))
    writeFileSync(join(folder, 'violations.json'), JSON.stringify(violations))
    for (const line of fleet.journal.slice(-40)) t.comment(line)
    t.comment(`The complete journal and the operations of the affected keys are in ${folder}.`)
  })
}
