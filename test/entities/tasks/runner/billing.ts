import { schedule } from '../../../../lib/schedules/index.js'
import { Entity, EntityTask, entities, queue } from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'
import { SharedStore } from '../../../support/accounts.js'

export const DAY_S = 86_400
const NODES = [0, 1]

class Wallet extends Entity<any> {
  state = 0

  charge() {
    return ++this.state
  }

  total() {
    return this.state
  }

  run(name: string) {
    return this.env.scene[name](this.env)
  }
}

/** Runs `scene.work` in each kind of background work. */
class Biller extends Entity<any> {
  state = {}
  retried = new EntityTask(this, 'retried', work, undefined, { retries: 1_000 })
  single = new EntityTask(this, 'single', work, undefined, { runOn: 'any' })
  viaSelf = new EntityTask(this, 'viaSelf', ({ self }) => self.work(), undefined, {
    retries: 1_000,
  })
  callback = new EntityTask(
    this,
    'callback',
    () => {},
    () => this.work(),
  )

  start(kind: string) {
    if (kind === 'alarm') this.setAlarm(0)
    else if (kind === 'message') this.send(this.env.billers, 'receiver').work()
    else this[kind].start()
  }

  alarm() {
    return this.work()
  }

  work() {
    return work(this)
  }
}

async function work({ env }: any) {
  await env.scene.work(env)
  env.scene.finished++
}

/** Runs a test on two members with wallets, and with work that calls `scene.work(env)`. `callIdTtlMs` is that of the wallets. */
export async function withBilling(body: (scene: any) => Promise<void>, callIdTtlMs?: number) {
  await simulate({ nodes: 2, seed: 1, checks: false, limitMs: 1e9 }, async (world) => {
    const store = new SharedStore()
    const scene: any = { world, store, finished: 0, faults: [], hasSchedule: false }
    const declare = (index: number) => {
      const { cluster } = scene.envs[index]
      const run = () => work({ env: scene.envs[index] })
      world.node(index).run(() => schedule(cluster, 'yearly', '0 0 1 6 *', run, { store }))
    }
    const join = async () => {
      scene.envs = (await world.joinAll()).map((cluster, index) => {
        cluster.on('fault', (error) => scene.faults.push(error))
        const env: any = { scene, cluster }
        const options = { store, ring: { slots: 2 } }
        const retry = () => scene.retry?.()
        return world.node(index).run(() => {
          env.wallets = entities(cluster, 'wallets', Wallet, { ...options, env, callIdTtlMs })
          env.billers = entities(cluster, 'billers', Biller, { ...options, env })
          env.jobs = queue(cluster, 'jobs', () => work({ env }), { ...options, retry })
          env.charge = (key: string) => env.wallets.get(key, { callId: 'bill' }).charge()
          return env
        })
      })
      if (scene.hasSchedule) NODES.forEach(declare)
      await world.sleep(5_000)
    }
    const step = (seconds: number) => NODES.forEach((index) => world.stepClock(index, seconds))
    scene.start = async (kind: string) => {
      const [{ billers, jobs }] = scene.envs
      if (kind === 'schedule') {
        scene.hasSchedule = true
        NODES.forEach(declare)
        await world.sleep(5_000)
        const now = new Date(world.node(0).run(() => Date.now()))
        const year = now.getUTCFullYear() + Number(now.getUTCMonth() >= 5)
        step(Math.floor((Date.UTC(year, 5) - now.getTime()) / 1_000))
        await world.sleep(80_000)
      } else await (kind === 'job' ? jobs.get('a').add({}) : billers.get('a').start(kind))
      await world.sleep(5_000)
    }
    /** Lets days pass, and leaves time for the next attempt and for the removal of expired ids. */
    scene.pass = async (days: number) => {
      step(days * DAY_S)
      await world.sleep(100_000)
    }
    /** Kills all members, and starts them again after some days. */
    scene.restart = async (days: number) => {
      for (const index of NODES) world.kill(index)
      step(days * DAY_S)
      await join()
      await world.sleep(100_000)
    }
    scene.charges = (...keys: string[]) =>
      Promise.all(keys.map((key) => scene.envs[0].wallets.get(key).total()))
    await join()
    await body(scene)
  })
}
