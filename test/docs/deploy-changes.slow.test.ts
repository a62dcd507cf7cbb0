import { readFileSync } from 'node:fs'
import t from 'tap'
import type { Cluster } from 'gyre'
import { Entity, EntityLog, entities } from 'gyre/entities'
import { type SimulatedWorld, simulate } from 'gyre/sim'
import * as deployed from '../../examples/new-service/deployed/visits.js'
import { type Release, blockWith, evaluate, releaseOf, testDeploy } from './deploy-changes.js'

const template = (file: string): string => readFileSync(`examples/new-service/${file}`, 'utf8')
const [field, shape, method] = ['pages: []', 'version: 2', 'record('].map(blockWith)

/** Restarts the only host with another release. */
async function restart(world: SimulatedWorld, old: Cluster | undefined, release: Release) {
  await old?.leave()
  if (old) world.kill(0)
  const [cluster, node] = [await world.join(0), world.node(0)]
  return [cluster, node.run(() => release.openVisits(cluster, node.store.entities))] as const
}

t.test('gyre init creates the test of the guide, with a copy of the current code', async (t) => {
  t.equal(blockWith('rollTo'), template('test/deploy.test.ts'))
  t.equal(template('deployed/visits.ts'), template('src/visits.ts'))
})

t.test('the changes of the guide pass its test', async (t) => {
  const undone = releaseOf(blockWith('version: 3'), { Visits: deployed.Visits })
  await t.resolves(testDeploy(deployed, releaseOf(field)), 'a field, and back')
  await t.resolves(testDeploy(deployed, releaseOf(shape)), 'a shape')
  await t.resolves(testDeploy(releaseOf(shape), undone), 'the old shape')
  await t.resolves(testDeploy(deployed, releaseOf(method)), 'a method and an argument, and back')
  const openVisits: Release['openVisits'] = (cluster, store) => {
    return entities(cluster, 'visits', deployed.Visits, {
      store,
      ring: { slots: 64, generation: 1 },
    })
  }
  await t.resolves(testDeploy(deployed, { openVisits }), 'the number of slots')
})

t.test('the test of the guide fails for unsafe changes', async (t) => {
  const unsafe: [code: string, error: RegExp][] = [
    [
      field.replace('{ store }', '{ store, fillMissingFields: false }'),
      /set the option "fillMissingFields"/,
    ],
    [shape.replace('version: 2', 'fillMissingFields: true'), /1 !== \d/],
    [shape.replace('total: state.count', 'total: 0'), /1 !== \d/],
    [method.replace("'visits'", "'visitors'"), /1 !== \d/],
    [method.replace('add()', 'increment()'), /no method "add"|add is not a function/],
    // The new code reads both shapes, but the old code cannot read what the new code has written.
    [
      shape
        .replace('version: 2,', '')
        .replace('return ++', 'this.state = { total: this.state.total ?? this.state.count }\n$&'),
      /state\.count is NaN|1 !== \d/,
    ],
  ]
  for (const [code, error] of unsafe) await t.rejects(testDeploy(deployed, releaseOf(code)), error)
})

t.test('a task that was stored under its old name runs after the deploy', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [code, done] = [blockWith('EntityTask'), [] as string[]]
    const before = code.replace(/ report = .*/, 'start() { this.summary.start("old") }')
    const never = (): Promise<void> => new Promise(() => {})
    const [cluster, old] = await restart(
      world,
      undefined,
      releaseOf(before, { writeReport: never }),
    )
    await old.get('ann').start()
    const writeReport = (_context: unknown, text: string): number => done.push(text)
    const [, visits] = await restart(world, cluster, releaseOf(code, { writeReport }))
    await world.until(async () => (await visits.inspect('ann')).tasks.length === 0, 5_000)
    t.same(done, ['old'])
  })
})

t.test('a retired type leaves no rows', async (t) => {
  class Visits extends Entity {
    state = {}
    history = new EntityLog<string>(this, 'history')
    add(): void {
      this.history.append('x'.repeat(10_000))
      this.setAlarm(Date.now() + 1e9)
    }
    alarm(): void {}
  }
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const openVisits: Release['openVisits'] = (cluster, store) => {
      return entities(cluster, 'visits', Visits, { store })
    }
    const [, visits] = await restart(world, undefined, { openVisits })
    for (const key of ['ann', 'bob', 'ann']) await visits.get(key).add()
    await world.sleep(2_000)
    const countRows = async (): Promise<number[]> => {
      const tables = ['visits', 'gyre:pages:visits'].map((type) => {
        return world.node(0).store.entities.open({ type } as never)
      })
      const pages = await Promise.all(tables.map((table) => table.keys!({ limit: 100 })))
      return pages.map(({ keys }) => keys.length)
    }
    t.same(await countRows(), [2, 3])
    await evaluate(blockWith('delete'), { visits }, true)
    await world.sleep(25 * 60_000)
    t.same(await countRows(), [0, 0])
  })
})
