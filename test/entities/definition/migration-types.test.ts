import { Entity, entities, memoryStore, testEntity } from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'

// `npm run typecheck` checks this file. The function is never called.

class Card extends Entity {
  state = { owner: '', kind: 'debit' as 'debit' | 'credit', limits: { single: 0, daily: 0 } }
}

class Counter extends Entity {
  state = 0
}

type Json = string | number | null | Json[] | { [name: string]: Json }

class Rich extends Entity {
  state = {
    at: new Date(),
    tags: new Map<string, 'a' | 'b'>(),
    point: [0, 0] as [number, number],
    payment: { kind: 'none' } as { kind: 'none' } | { kind: 'card'; last?: string },
    json: null as Json,
    other: undefined as unknown,
  }
}

class Optional extends Entity {
  state: { kind: 'card' } | null = null
}

export function host<E extends Entity>(
  cluster: Cluster,
  Class: new () => E,
  migrate: (state: unknown) => E['state'],
): void {
  entities(cluster, 'generic', Class, { store: memoryStore(), version: 2, migrate })
}

export function check(cluster: Cluster): void {
  const options = { store: memoryStore(), version: 2 }
  entities(cluster, 'a', Card, { ...options, migrate: (state) => state })
  entities(cluster, 'b', Card, { ...options, migrate: () => ({ kind: 'credit' }) })
  entities(cluster, 'c', Counter, { ...options, migrate: ({ count }) => Number(count) })
  entities(cluster, 'null', Optional, {
    ...options,
    migrate: (old) => (old ? { kind: 'card' } : null),
  })
  const rich = () => ({
    at: new Date(),
    tags: new Map(),
    point: [1, 2],
    payment: { kind: 'card' },
    json: [{ a: 1 }],
    other: null,
  })
  entities(cluster, 'rich', Rich, { ...options, migrate: rich })
  const forgetful = (state: { limit: number }) => ({ limits: { single: state.limit } })
  // @ts-expect-error Only the top-level fields of the initial state are added.
  entities(cluster, 'd', Card, { ...options, migrate: forgetful })
  // @ts-expect-error A test has the same type.
  testEntity(Card, { version: 2, migrate: forgetful })
  // @ts-expect-error A migration must be synchronous.
  entities(cluster, 'e', Card, { ...options, migrate: async () => ({ owner: '' }) })
}
