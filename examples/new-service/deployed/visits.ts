import type { Cluster } from 'gyre'
import { type Entities, Entity, type EntityStore, entities } from 'gyre/entities'

const RETENTION_MS = 30 * 86_400_000

/**
 * One user's visits. Any process can call this entity, and gyre runs the call on the process that
 * owns the user. The state is stored before the call returns, so it survives a crash.
 */
export class Visits extends Entity {
  state = { count: 0 }

  /** Records a visit and returns the user's total number of visits. */
  add(): number {
    this.setAlarm(Date.now() + RETENTION_MS)
    return ++this.state.count
  }

  /** Forgets a user who has not returned for 30 days. */
  alarm(): void {
    this.destroy()
  }
}

export function openVisits(cluster: Cluster, store: EntityStore): Entities<Visits> {
  return entities(cluster, 'visits', Visits, {
    store,
    // Under overload, a call that has not started within this time fails with the code BUSY.
    maxWaitMs: 5_000,
    // If your methods await a connection pool, set this to the size of the pool.
    maxTurns: 100,
  })
}
