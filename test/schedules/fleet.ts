import { schedule } from '../../lib/schedules/index.js'
import { simulate } from '../../sim/index.js'
import { sleep } from '../entities/members.js'

/** Simulated members that declare schedules, and the ledger outside them to which their jobs report. */
export class Fleet {
  world
  /** Each attempt, in the order in which the attempts began. */
  readonly attempts = []
  readonly faults = []
  /** Returns the schedules that a starting process declares, as `{ name: { expression, work, ...options } }`. */
  release

  constructor(release) {
    this.release = release
  }

  readonly program = async (node) => {
    const schedules = Object.entries<any>(this.release(node.index))
    const cluster = await node.join()
    const store = { ...node.store.entities, shared: true }
    cluster.on('fault', (error) => void this.faults.push(error))
    for (const [name, { expression, work, ...options }] of schedules) {
      const job = async ({ dueAt, signal }) => {
        const attempt: any = { name, dueAt, node: node.index, beganAt: this.world.now }
        this.attempts.push(attempt)
        await work?.({ dueAt, signal })
        signal.throwIfAborted()
        attempt.endedAt = this.world.now
      }
      schedule(cluster, name, expression, job, { store, ...options })
    }
  }

  get nodes(): number[] {
    return Array.from({ length: this.world.nodes }, (_, index) => index)
  }

  /** The due times of the attempts that have finished. */
  finished(name): number[] {
    const attempts = this.attempts.filter((one) => one.name === name && 'endedAt' in one)
    return attempts.toSorted((a, b) => a.endedAt - b.endedAt).map(({ dueAt }) => dueAt)
  }

  async stop(index) {
    const node = this.world.node(index)
    if (node.up) await node.cluster?.leave()
    this.world.kill(index)
  }

  async deploy(release = this.release, pauseMs = 3_000) {
    this.release = release
    for (const index of this.nodes) {
      await this.stop(index)
      this.world.start(index)
      await sleep(pauseMs)
    }
  }

  stepClocks(seconds) {
    for (const index of this.nodes) this.world.stepClock(index, seconds)
  }

  scheduler(index = 0) {
    return this.world.node(index).cluster[Symbol.for('gyre.attachments')].values.get('scheduler')
  }

  /** The entity type of the schedules, on which the commands operate. */
  type(index = 0) {
    return this.scheduler(index).type
  }

  owner(name, index = 0): number {
    return Number(this.type(index).ring.owner(name).member.id.slice('node-'.length))
  }

  status(index = 0) {
    return this.world.node(index).run(() => this.world.node(index).cluster.status())
  }

  problems(index = 0): string[] {
    return this.status(index).troubles.map(({ code }) => code)
  }

  gauges(name, index = 0) {
    const { labelled = [] } = this.status(index).adapters.find((one) => one.adapter === 'schedules')
    return labelled.find(({ labels }) => labels.schedule === name)?.gauges
  }
}

export async function withFleet(options, release, body) {
  const fleet = new Fleet(release)
  const program = (node) => fleet.program(node)
  await simulate({ nodes: 3, ...options, program }, async (world) => {
    fleet.world = world
    await world.sleep(5_000)
    await body(fleet, world)
  })
}

/** The distinct differences between consecutive times, in the order of their first occurrence. */
export function gapsOf(times: number[]): number[] {
  return [...new Set(times.slice(1).map((time, at) => time - times[at]))]
}
