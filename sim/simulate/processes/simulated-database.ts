import type { EntityStore } from '../../../lib/entities/index.js'
import { NEVER } from '../context/never.js'
import { GyreError } from '../../../lib/base/error.js'
import { createLeaseMethods, type LeaseBatch } from '../../../lib/base/lease-batches.js'
import type { LeaseGrant, LeaseStore } from '../../../lib/cluster/index.js'
import { LeaseGrantTable } from '../../../lib/rings/ownership/index.js'
import type { LeaseStoreFaults } from '../../world/lease-store-faults.js'
import type { Channel, Write } from '../../world/write-watchers.js'
import { type EntityRows, simulatedEntityStore } from './simulated-entity-store.js'

/** One-way latency between a process and the store, in milliseconds. */
const LINK_MS = 1
/** A call fails if the store has not responded within this many milliseconds. */
const TIMEOUT_MS = 5_000
/** Maximum number of slots in a ring. */
const MAX_SLOTS = 65_536

/** The parts of a simulated process that its store client needs. */
export interface StoreClient {
  readonly index: number
  readonly alive: boolean
  readonly virtualMs: number
  after(ms: number, callback: () => void): () => void
  afterVirtual(ms: number, callback: () => void): void
  when(run: () => void): void
  noteWrite(write: Omit<Write, 'node'>): void
}

/** The contents of the simulated database, which all processes share. */
export class SimulatedDatabaseContents {
  readonly entries: Map<string, { readonly value: unknown; readonly token: bigint }> = new Map()
  readonly leases: Map<string, LeaseGrantTable> = new Map()
  readonly entities: EntityRows = new Map()
}

/** Options for reading from and writing to the simulated store. */
export interface WriteOptions {
  /**
   * The fencing token of the caller's slot. The store rejects the call if it has already seen a
   * higher token for the key.
   */
  readonly token?: string | undefined
}

/**
 * One process's client for a simulated key-value database that supports fencing tokens. No fault
 * ever loses stored data.
 *
 * The `store` fault makes the database slow or unreachable, or restarts it. A call that gets no response fails
 * after 5 seconds, in which case a write may or may not have been applied.
 */
export class SimulatedDatabase {
  /** A lease store to pass as the `leases` option of a ring in `lease` mode. */
  readonly leases: Required<LeaseStore> = createLeaseMethods((batch) =>
    this.call(`lease ${batch.ring}`, () => this.lease(batch)),
  )
  /** A store to pass as the `store` option of `entities`, instead of PostgreSQL or Redis. */
  readonly entities: EntityStore
  private readonly client: StoreClient
  private readonly data: SimulatedDatabaseContents
  private readonly trouble: LeaseStoreFaults

  constructor(client: StoreClient, data: SimulatedDatabaseContents, trouble: LeaseStoreFaults) {
    this.client = client
    this.data = data
    this.trouble = trouble
    this.entities = simulatedEntityStore(data.entities, (operation) =>
      this.call('entities', operation),
    )
  }

  /**
   * Resolves with the value of a key, or with undefined if the key is not set. If a fencing token
   * is given, the store rejects lower tokens for this key from then on.
   *
   * @example
   * const cart = await node.store.get('cart:ann', { token: own.token })
   *
   * @throws GyreError `STALE_TOKEN` if a token is given and the store has seen a higher one for the
   * key
   */
  get(key: string, options: WriteOptions = {}): Promise<unknown> {
    if (options.token !== undefined) return this.access('read', key, (value) => value, options)
    return this.call(`read ${key}`, () => structuredClone(this.data.entries.get(key)?.value))
  }

  /**
   * Stores a copy of a value under a key.
   *
   * @example
   * await node.store.set('cart:ann', ['tea'], { token: own.token })
   *
   * @throws GyreError `STALE_TOKEN` if the store has seen a higher token for the key. The error's
   * `seen` property contains that token.
   */
  set(key: string, value: unknown, options: WriteOptions = {}): Promise<void> {
    return this.update(key, () => value, options).then(() => undefined)
  }

  /**
   * Updates a value atomically. `change` receives the current value and returns the new one.
   * Resolves with the new value.
   *
   * @example
   * const visits = await node.store.update('visits', (count) => Number(count ?? 0) + 1)
   *
   * @throws GyreError `STALE_TOKEN` if the store has seen a higher token for the key. The error's
   * `seen` property contains that token.
   */
  update<T>(key: string, change: (value: unknown) => T, options: WriteOptions = {}): Promise<T> {
    return this.access('write', key, change, options)
  }

  private access<T>(
    verb: string,
    key: string,
    change: (value: unknown) => T,
    { token = '0' }: WriteOptions,
  ): Promise<T> {
    return this.call(`${verb} ${key}`, () => {
      const held = this.data.entries.get(key)
      const seen = held?.token ?? 0n
      if (BigInt(token) < seen) {
        const sentence = `stale fencing token for "${key}": got ${token}, but the store has already seen ${seen}`
        throw Object.assign(new GyreError('STALE_TOKEN', sentence), { seen: `${seen}` })
      }
      const value = change(structuredClone(held?.value))
      this.data.entries.set(key, { value: structuredClone(value), token: BigInt(token) })
      return value
    })
  }

  private lease({ ring, holder, ttlMs, terms }: LeaseBatch): LeaseGrant {
    const options = { slots: MAX_SLOTS, takeAfterMs: ttlMs, opensAt: 0 }
    const ballot = this.data.leases.getOrInsertComputed(ring, () => new LeaseGrantTable(options))
    const grants = terms.map(({ giver, token, slots }) => {
      const wants = [{ term: token, slots }]
      return ballot.answer(this.client.virtualMs, { wants, asker: holder, giver })
    })
    return {
      slots: grants.flatMap(({ slots }) => slots),
      seen: grants.reduce((highest, { seen }) => (seen > highest ? seen : highest), 0n),
    }
  }

  /**
   * Runs an operation on the simulated database, with network latency in both directions and a
   * timeout.
   */
  private call<T>(content: string, act: () => T): Promise<T> {
    const { client } = this
    if (!client.alive) return NEVER
    return new Promise((resolve, reject) => {
      const late = (): void =>
        reject(new Error(`the simulated store did not respond within ${TIMEOUT_MS} ms`))
      const cancel = client.after(TIMEOUT_MS, late)
      const settle = (answer: Outcome<T>): void => {
        client.when(() => {
          cancel()
          if ('error' in answer) reject(answer.error as Error)
          else resolve(answer.value)
        })
      }
      const reset = (): void =>
        settle({ error: new Error('the connection to the simulated store was reset') })
      let heldMs = 0
      let isAnswered = true
      const channel: Channel = {
        delay: (ms) => void (heldMs = Math.max(heldMs, ms)),
        loseResponses() {
          isAnswered = false
          return reset
        },
      }
      client.noteWrite({ to: 'store', content, channel })
      this.transmit(heldMs, reset, () => {
        const answer = outcomeOf(act)
        if (isAnswered) this.transmit(0, reset, () => settle(answer))
      })
    })
  }

  private transmit(heldMs: number, reset: () => void, arrive: () => void): void {
    const { client, trouble } = this
    const delayMs = LINK_MS + heldMs + trouble.delayMs(client.index)
    if (trouble.refuses(client.index)) client.afterVirtual(LINK_MS, reset)
    else if (delayMs < Infinity) client.afterVirtual(delayMs, arrive)
  }
}

type Outcome<T> = { readonly value: T } | { readonly error: unknown }

function outcomeOf<T>(act: () => T): Outcome<T> {
  try {
    return { value: act() }
  } catch (error) {
    return { error }
  }
}
