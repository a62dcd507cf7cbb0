import {
  type Entities,
  Entity,
  EntityLog,
  type EntityOptions,
} from '../../../lib/entities/index.js'
import { entities } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { SharedStore } from '../../support/accounts.js'

const HOUR_MS = 3_600_000

export class Meter extends Entity<{
  meters: Entities<Meter>
  runs: string[]
  hold?: () => unknown
}> {
  state = { total: 0 }
  notes = new EntityLog(this, 'notes')

  record(units: number) {
    this.env.runs.push('record')
    return (this.state.total += units)
  }

  /** Returns a result of which `perPage` fill a page, so that few calls build a deep index. */
  pad(perPage: number) {
    return `${++this.state.total}`.padEnd(2_048 / perPage)
  }

  total(_at?: number) {
    return this.state.total
  }

  note(text: string) {
    return this.notes.append(text)
  }

  refuse() {
    this.env.runs.push('refuse')
    throw Object.assign(new Error('no credit'), { code: 'NO_CREDIT', limit: 3 })
  }

  /** Throws after a nested call, which changes another entity or only reads it. */
  async refuseAfter(other: string, method: 'record' | 'total') {
    await this.env.meters.get(other)[method](1)
    this.refuse()
  }

  close() {
    this.destroy()
    return this.state.total
  }

  /** Changes another entity only if a read allows it. */
  async topUp(other: string, isNoisy = false) {
    const stub = this.env.meters.get(other)
    const before = await stub.total()
    await stub.total(Date.now())
    if (before === 0) await stub.record(isNoisy ? Math.random() : 10)
    await this.env.hold?.()
    return before
  }
}

/** Runs a test on members that share a store, whose rows the test can examine. */
export async function withMeters(body: (scene: any) => Promise<void>, options: EntityOptions = {}) {
  await simulate({ nodes: 2, seed: 1, checks: false, limitMs: 100 * HOUR_MS }, async (world) => {
    const store = new SharedStore()
    const scene: any = { world, store, runs: [], all: [], faults: [], pageLoads: 0 }
    scene.pages = store.rows('gyre:pages:meters')
    scene.record = (key: string) => JSON.parse(store.rows('meters').get(key)?.data ?? 'null')
    store.before = (operation, _, type) => {
      if (type !== 'gyre:pages:meters') return undefined
      scene.pageLoads += Number(operation === 'load')
      return scene.beforePage?.(operation)
    }
    const start = async () => {
      scene.clusters = await world.joinAll()
      scene.all = scene.clusters.map((cluster, index) => {
        cluster.on('fault', (error) => scene.faults.push(error))
        const env: any = { runs: scene.runs, hold: () => scene.hold?.() }
        const all = { store, env, ring: { slots: 4 }, ...options }
        return (env.meters = world.node(index).run(() => entities(cluster, 'meters', Meter, all)))
      })
      await Promise.all(scene.all.map(({ ring }) => ring.settled()))
    }
    scene.restart = async () => {
      for (const index of [0, 1]) world.kill(index)
      await start()
    }
    scene.call = (callId: string, key = 'acme', index = 0) => scene.all[index].get(key, { callId })
    await start()
    await body(scene)
  })
}
