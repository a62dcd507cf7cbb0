import { Entity, EntityTask, entities } from '../../../lib/entities/index.js'
import { type SimulatedWorld, simulate } from '../../../sim/index.js'
import { sharedDatabaseOf } from '../../../sim/simulate/world/shared-database.js'
import { MEASURED_MS, WARM_UP_MS, randomOf, wait } from './service.js'

const HOSTS = 4

/** Opens a type on four hosts that share a database. */
async function open<T>(world: SimulatedWorld, create: (...of: Parameters<Opener>) => T) {
  const clusters = await world.joinAll()
  const types = clusters.map((cluster, index) => {
    const node = world.node(index)
    return node.run(() => create(cluster, sharedDatabaseOf(node), index))
  })
  await world.sleep(8_000)
  return types
}

type Opener = (
  cluster: Parameters<typeof entities>[0],
  store: ReturnType<SimulatedWorld['node']>['store']['entities'],
  index: number,
) => unknown

export interface Devices {
  readonly devices: number
  /** After 30 s, the calls of the last host take ten times as long, or throw. */
  readonly defect: 'slow' | 'throws'
  readonly reportsCost: boolean
}

/** Devices each await a call, and then pause for a second. Returns the calls per second at the end. */
export function runDevices(
  { devices, defect, reportsCost }: Devices,
  balance: boolean,
  seed: number,
): Promise<number> {
  return simulate({ nodes: HOSTS, seed, checks: false }, async (world) => {
    let [isBroken, isOver, done] = [false, false, 0]
    class Device extends Entity<{ host: number }> {
      state = 0
      async report(): Promise<void> {
        const isAffected = isBroken && this.env.host === HOSTS - 1
        if (isAffected && defect === 'throws') throw new Error('the disk is full')
        const ms = (isAffected ? 20_000 : 2_000) / devices
        await wait(ms)
        if (reportsCost) types[this.env.host].ring.reportCost(this.key, ms)
      }
    }
    const types = await open(world, (cluster, store, host) => {
      const options = { store, env: { host }, maxTurns: 1, ring: { slots: 64, balance } }
      return entities(cluster, `devices-${seed}`, Device, options)
    })
    const runDevice = async (index: number): Promise<void> => {
      await wait((1_000 * index) / devices)
      for (;;) {
        await types[0]
          .get(`device-${index}`)
          .report()
          .then(
            () => done++,
            () => {},
          )
        await wait(1_000)
        if (isOver) return
      }
    }
    for (let index = 0; index < devices; index++) void world.node(0).run(() => runDevice(index))
    await world.sleep(30_000)
    isBroken = true
    await world.sleep(WARM_UP_MS)
    done = 0
    await world.sleep(MEASURED_MS)
    isOver = true
    return (1_000 * done) / MEASURED_MS
  })
}

/**
 * Four tenants take turns to send a third of the calls for 30 s, while 40 other entities each run a task
 * of five minutes. Returns the number of tasks that have finished after six minutes.
 */
export function runReports(rate: number, balance: boolean, seed: number): Promise<number> {
  return simulate({ nodes: HOSTS, seed, checks: false }, async (world) => {
    const random = randomOf(seed)
    let finished = 0
    const work = ({ signal }: { signal: AbortSignal }): Promise<void> => {
      return new Promise((resolve, reject) => {
        setTimeout(resolve, 300_000)
        signal.addEventListener('abort', () => reject(signal.reason))
      })
    }
    class Account extends Entity {
      state = 0
      report = new EntityTask(this, 'report', work, () => void finished++)
      start(): void {
        this.report.start()
      }
      read(): void {}
    }
    const [type] = await open(world, (cluster, store) => {
      return entities(cluster, `accounts-${seed}`, Account, { store, ring: { slots: 64, balance } })
    })
    for (let index = 0; index < 40; index++) await type.get(`report-${index}`).start()
    for (let second = 0; second < 360; second++, await world.sleep(1_000)) {
      for (let call = 0; call < rate; call++) {
        const tenant = `tenant-${Math.floor(second / 30) % 4}`
        void type.get(random() < 1 / 3 ? tenant : `key-${Math.floor(500 * random())}`).read()
      }
    }
    return finished
  })
}
