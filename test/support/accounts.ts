import {
  type Entities,
  Entity,
  type EntityOptions,
  type EntityRow,
  type EntityStore,
  type EntityTable,
  entities,
  memoryStore,
} from '../../lib/entities/index.js'
import type { Cluster } from '../../lib/index.js'

/** The entity types that a member has registered, by name. */
export type Types = Record<string, Entities<Account>>

export class Account extends Entity<Types> {
  state = { items: [] as string[] }

  add(item: string): void {
    this.state.items.push(item)
  }

  list(): string[] {
    return this.state.items
  }

  give(type: string, key: string, item: string): void {
    this.send(this.env[type], key).add(item)
  }

  remind(at: number): void {
    this.setAlarm(at)
  }

  reminder(): number | undefined {
    return this.alarmAt
  }

  remove(): void {
    this.destroy()
  }

  alarm(): void {
    this.add('reminded')
  }
}

/** Registers the types on every member, and returns the handles of the last member. */
export async function register(
  clusters: readonly Cluster[],
  names: readonly string[],
  options: EntityOptions<Types>,
): Promise<Types> {
  const all = clusters.map((cluster) => {
    const env: Types = {}
    for (const name of names) {
      env[name] = entities(cluster, name, Account, {
        store: memoryStore(),
        ring: { slots: 16 },
        env,
        ...options,
      })
    }
    return env
  })
  await Promise.all(all.flatMap((env) => Object.values(env).map(({ ring }) => ring.settled())))
  return all.at(-1) as Types
}

/** A store that the members of one process share. It lists three keys per page. */
export class SharedStore implements EntityStore {
  private readonly types = new Map<string, Map<string, EntityRow>>()
  /** Runs before each operation, which it can delay or fail. */
  before: (operation: keyof EntityTable, member: string, type: string) => unknown = () => {}

  rows(type: string): Map<string, EntityRow> {
    return this.types.get(type) ?? (this.types.set(type, new Map()).get(type) as never)
  }

  open({ type, cluster }: Parameters<EntityStore['open']>[0]): EntityTable {
    const rows = this.rows(type)
    return {
      load: async (key) => {
        await this.before('load', cluster.id, type)
        return rows.get(key)
      },
      commit: async (key, etag, row) => {
        await this.before('commit', cluster.id, type)
        if (rows.get(key)?.etag !== etag) return false
        if (row === null) rows.delete(key)
        else if (row !== undefined) rows.set(key, row)
        return true
      },
      due: async (now) => {
        return { keys: [...rows.keys()].filter((key) => (rows.get(key)?.wakeAt ?? NaN) <= now) }
      },
      keys: async ({ cursor = '' }) => {
        await this.before('keys', cluster.id, type)
        const keys = [...rows.keys()].filter((key) => key > cursor).toSorted()
        return keys.length > 3 ? { keys: keys.slice(0, 3), cursor: keys[2] } : { keys }
      },
    }
  }
}
