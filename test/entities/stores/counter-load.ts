import type { Test } from 'tap'
import { Entity, entities, type EntityStore } from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'
import { until } from '../../support/until.js'

const KEYS = 20
const PAUSE_MS = 100

class Counter extends Entity {
  state = { count: 0 }

  add(): number {
    return ++this.state.count
  }
}

/** Increments the counters of one entity type at a steady rate, through all members in turn. */
export class CounterLoad {
  readonly type: string
  /** The acknowledged counts that were returned twice, which means that a call was lost. */
  readonly repeated: string[] = []
  private readonly seen = new Set<string>()
  /** The start of the latest call that has succeeded, for each key. */
  private readonly succeededAt = Array.from({ length: KEYS }, () => -Infinity)
  private respondedAt = -Infinity

  constructor(t: Test, type: string, members: readonly Cluster[], stores: readonly EntityStore[]) {
    this.type = type
    const types = members.map((member, at) => {
      return entities(member, type, Counter, { store: stores[at] })
    })
    let calls = 0
    const timer = setInterval(async () => {
      const [key, startedAt] = [++calls % KEYS, performance.now()]
      const counter = types[calls % types.length].get(`k${key}`)
      const count = await counter.add().catch(() => undefined)
      if (count === undefined) return
      if (this.seen.has(`${key}=${count}`)) this.repeated.push(`${key}=${count}`)
      this.seen.add(`${key}=${count}`)
      this.succeededAt[key] = Math.max(this.succeededAt[key], startedAt)
      this.respondedAt = performance.now()
    }, PAUSE_MS)
    t.teardown(() => clearInterval(timer))
  }

  /** The number of acknowledged calls. */
  get acknowledged(): number {
    return this.seen.size
  }

  /** Waits until a new call of every key has succeeded. Resolves with the time until the first success. */
  async resumed(): Promise<number> {
    const since = performance.now()
    await until(() => this.respondedAt > since, 40_000)
    const tookMs = Math.round(this.respondedAt - since)
    await until(() => this.succeededAt.every((at) => at > since), 40_000)
    return tookMs
  }
}

/** Waits until all loads have resumed, records how long each took, and resolves with the longest time. */
export async function checkResumed(
  t: Test,
  loads: readonly CounterLoad[],
  event: string,
): Promise<number> {
  const times = await Promise.all(loads.map((load) => load.resumed()))
  for (const [at, { type }] of loads.entries())
    t.pass(`${type} resumes ${times[at]} ms after ${event}`)
  return Math.max(...times)
}
