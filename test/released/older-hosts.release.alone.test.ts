import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { until } from '../support/until.js'
import { built, nameOf, OLDEST_COMPATIBLE_RELEASE, RELEASES_WITH_ENTITIES } from './releases.js'

// Members that are older than 3b821f5b share rings with the current build, but no entities.

const CURRENT = process.cwd()
const KEYS = Array.from({ length: 30 }, (_, index) => `k${index}`)
const ADVICE = /runs a release of gyre that is older than 3b821f5b.* install 3b821f5b/
/** A call that is retried fails with `DEADLINE` instead. */
const REFUSAL = { code: 'NO_HANDLER', message: ADVICE }

/** Returns a function that starts a member of a build, and adds it to one cluster. */
function clusterFor(t: Test) {
  const seeds: string[] = []
  return async (folder: string) => {
    const gyre = await loadBuild(folder)
    class Counter extends gyre.Entity {
      state = 0
      add(): number {
        return ++this.state
      }
      notify(key: string): void {
        ;(this as any).send(counters, key).add()
      }
    }
    // Fixed ids give every member some of the keys.
    const id = `member-${seeds.length}`
    const cluster = await gyre.joinCluster({ id, bind: '127.0.0.1:0', seeds: [...seeds] })
    t.teardown(() => cluster.close())
    seeds.push(cluster.self.endpoint)
    const faults: string[] = []
    cluster.on('fault', ({ message }: Error) => faults.push(message))
    const counters = gyre.entities(cluster, 'counters', Counter, { ring: { slots: 16 } })
    const { ring } = counters
    const add = async (keys = KEYS) => {
      return [...new Set(await Promise.all(keys.map((key) => counters.get(key).add())))]
    }
    return {
      cluster,
      counters,
      ring,
      faults,
      add,
      keys: () => KEYS.filter((key) => ring.owns(key)),
    }
  }
}

t.jobs = 2
for (const commit of RELEASES_WITH_ENTITIES.slice(
  0,
  RELEASES_WITH_ENTITIES.indexOf(OLDEST_COMPATIBLE_RELEASE),
)) {
  const name = nameOf(commit)

  t.test(`a new host is withheld beside hosts of ${name}, and shares other rings`, async (t) => {
    const start = clusterFor(t)
    const old = [await start(built(commit)), await start(built(commit))]
    t.same(await old[0].add(), [1])
    const fresh = await start(CURRENT)
    let hasOwned = false
    fresh.ring.on('acquire', () => (hasOwned = true))
    await until(() => fresh.faults.length > 0)
    t.match(fresh.faults, [ADVICE])
    t.match(fresh.cluster.readiness(), { ready: false, reasons: [/older than 3b821f5b/] })
    await t.rejects(fresh.add(), REFUSAL)

    const rings = [...old, fresh].map(({ cluster }) => cluster.ring('jobs', { slots: 16 }))
    await until(() => rings.every(({ owned }) => owned.length > 0))
    t.same([await old[1].add(), hasOwned], [[2], false])
    for (const { faults, cluster } of old)
      t.same([faults, cluster.stats.messagesMalformed], [[], 0])

    // Following the advice preserves the entities, and admits the new host.
    const between = [
      await start(built(OLDEST_COMPATIBLE_RELEASE)),
      await start(built(OLDEST_COMPATIBLE_RELEASE)),
    ]
    await until(() => between.every(({ ring }) => ring.owned.length > 0))
    t.equal(hasOwned, false)
    for (const { cluster } of old) await cluster.leave()
    await until(() => hasOwned && fresh.cluster.readiness().ready)
    t.same(await fresh.add(), [3])
  })

  t.test(`calls from ${name} to serving hosts fail, and its messages are not lost`, async (t) => {
    const start = clusterFor(t)
    const fresh = [await start(CURRENT), await start(CURRENT)]
    await until(() => fresh.every(({ ring }) => ring.owned.length > 0))
    t.same(await fresh[0].add(), [1])
    const old = await start(built(commit))
    await until(() =>
      [...fresh, old].every(({ ring }) => ring.status.settled && ring.status.shares.length === 3),
    )
    const [[own], keys] = [old.keys(), fresh[0].keys()]
    await t.rejects(old.add(keys), REFUSAL)
    await t.rejects(fresh[0].add([own]), REFUSAL)
    t.same(await fresh[1].add(keys), [2], 'the other entities remain available')

    await old.counters.get(own).notify(keys[0])
    await old.cluster.leave()
    await until(async () => (await fresh[0].counters.inspect(keys[0])).state === 3)
    t.same(await fresh[0].add([own]), [2])
  })
}
