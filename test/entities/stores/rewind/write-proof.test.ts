import t from 'tap'
import type { RegisteredEntities } from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'
import { Members, type World } from '../../members.js'
import { Import, type Job } from './imports.js'
import { RewindingDatabase } from './rewinding-database.js'

// These stores are not `shared`, so no test can rely on the detector.

const PAGES = [0, 1, 2, 3]
const LOSS = /will start again, because the store has lost some of its calls through self/

class Scene {
  readonly database: RewindingDatabase
  readonly hosts: RegisteredEntities<Import>[]
  /** The reasons with which runs have been aborted. */
  readonly aborts: string[] = []
  private readonly members: Members

  constructor(members: Members) {
    this.members = members
    this.database = new RewindingDatabase(members.world)
    this.hosts = members.clusters.map((_, at) => {
      const env: Record<string, unknown> = { aborts: this.aborts }
      const store = this.database.connect(false)
      return (env.imports = members.openOn(at, 'imports', Import, { store, env }))
    })
  }

  get record(): any {
    return JSON.parse(this.database.tables.get('imports')!.get('job')!.data)
  }

  /** Starts a job, and resolves with a moment at which it has saved only its first page. */
  async start(runOn: 'owner' | 'any', job: Partial<Job>): Promise<number> {
    const { world } = this.members
    await this.hosts[0].get('job').start(runOn, { pages: PAGES.length, pageMs: 1_000, ...job })
    await world.sleep(1_500)
    return world.now
  }

  /** Moves the entity to another host, while its runner keeps the run. */
  async moveEntity(): Promise<void> {
    const { clusters, world } = this.members
    const ownerId = (): string | undefined => this.hosts[0].ring.owner('job')?.member.id
    const before = ownerId()
    clusters.find(({ id }) => id === before)!.setTraits({ weight: 0 })
    await world.until(() => ownerId() !== undefined && ownerId() !== before, 5_000)
  }

  /** Resolves with the status, the saved pages, and the attempt that has completed. */
  async result(limitMs: number = 30_000): Promise<unknown[]> {
    await this.members.world.until(() => this.record.state.status !== undefined, limitMs)
    const { status, saved, attempt } = this.record.state
    return [status, saved, attempt]
  }
}

function withScene(nodes: number, body: (scene: Scene, world: World) => Promise<void>) {
  return simulate({ nodes, seed: 1, limitMs: 3_600_000 }, async (world) => {
    const scene = new Scene(new Members(world, await world.joinAll()))
    await world.sleep(7_000)
    await body(scene, world)
  })
}

for (const runOn of ['owner', 'any'] as const) {
  t.test(`a run on "${runOn}" starts again at its next call`, (t) => {
    return withScene(1, async (scene, world) => {
      const cutAt = await scene.start(runOn, {})
      await world.sleep(1_000)
      scene.database.rewind(cutAt)
      t.same(await scene.result(), ['completed', PAGES, 2])
      t.match(scene.aborts[0], LOSS)
    })
  })

  for (const fails of [false, true]) {
    t.test(`a run on "${runOn}" starts again when it ${fails ? 'throws' : 'returns'}`, (t) => {
      return withScene(1, async (scene, world) => {
        const cutAt = await scene.start(runOn, { restMs: 2_000, fails })
        await world.sleep(3_000)
        scene.database.rewind(cutAt)
        t.same(await scene.result(), ['completed', PAGES, 2], 'although the task has no retry')
      })
    })
  }
}

const HANDOFFS = {
  'has calls left': [{ pageMs: 10_000 }, 9_000, 10_000],
  'has made its last call': [{ restMs: 10_000 }, 0, 3_000],
} as const

for (const [name, [job, keptMs, lostMs]] of Object.entries(HANDOFFS)) {
  t.test(`a new owner learns the count from a runner whose run ${name}`, (t) => {
    return withScene(2, async (scene, world) => {
      const cutAt = (await scene.start('any', job)) + keptMs
      await world.sleep(keptMs + lostMs)
      scene.database.rewind(cutAt)
      await scene.moveEntity()
      t.same(await scene.result(60_000), ['completed', PAGES, 2])
      t.match(scene.aborts[0], LOSS, 'the handoff itself has not ended the run')
    })
  })
}

t.test('the proof outlives the receipts', (t) => {
  return withScene(1, async (scene, world) => {
    const cutAt = await scene.start('any', { restMs: 700_000 })
    await world.sleep(690_000)
    t.notOk(JSON.stringify(scene.record.receipts).includes('".'), 'the receipts have expired')
    scene.database.rewind(cutAt)
    t.same(await scene.result(), ['completed', PAGES, 2])
  })
})

t.test('a record without a count proves no loss, and the count then continues', (t) => {
  return withScene(1, async (scene, world) => {
    await scene.start('any', {})
    const { record } = scene
    delete record.tasks.any[0].writes
    const row = { etag: 'edited', data: JSON.stringify(record), wakeAt: 0 }
    scene.database.tables.get('imports')!.set('job', row)
    await world.sleep(1_000)
    t.ok(scene.record.tasks.any[0].writes >= 2)
    t.same(await scene.result(), ['completed', PAGES, 1])
  })
})

t.test('a write that the store rejects is not expected', (t) => {
  return simulate({ nodes: 1, seed: 1 }, async (world) => {
    const members = new Members(world, await world.joinAll())
    const [imports] = await members.open('imports', Import)
    members.intercept.commit = (real, _key, _etag, row) => {
      if (!row?.data.includes('"saved":[0,1]')) return real()
      return Promise.reject(Object.assign(new Error('constraint'), { isPermanent: true }))
    }
    await imports.get('job').start('any', { pages: 2, pageMs: 1_000 })
    await world.sleep(10_000)
    t.has(await imports.get('job').read(), { status: 'failed', saved: [0] })
  })
})
