import { GyreError } from '../../lib/base/error.js'
import type { LeaseGrant, LeaseRequest, LeaseStore } from '../../lib/cluster/index.js'
import { LeaseGrantTable } from '../../lib/ownership/index.js'
import type { StoreTrouble } from '../world/store-trouble.js'

/** How long a message to or from the store takes, in milliseconds. */
const LINK_MS = 1
/** After this time without an answer a call fails, in milliseconds. */
const TIMEOUT_MS = 5_000
/** What a process waits for that has ended. */
export const NEVER: Promise<never> = new Promise(() => {})
/** Slots that a ring can have. */
const MAX_SLOTS = 65_536

/** The process that uses a store. */
export interface StoreClient {
  readonly index: number
  readonly alive: boolean
  readonly virtualMs: number
  after(ms: number, callback: () => void): () => void
  afterVirtual(ms: number, callback: () => void): void
  when(run: () => void): void
}

/** What a store keeps for all processes of a simulation. */
export class SharedStoreData {
  readonly entries: Map<string, { readonly value: unknown; readonly token: bigint }> = new Map()
  readonly leases: Map<string, LeaseGrantTable> = new Map()
}

/** Options of reads and writes. */
export interface WriteOptions {
  /** The `token` of the slot that the caller owns: a lower one than the key has seen is refused. */
  readonly token?: string | undefined
}

/**
 * A database beside the cluster, as one process reaches it. The fault `store` makes it slow or
 * unreachable; then a call fails after 5 s, and the write may have happened, or not. It keeps what it has
 * through all faults.
 */
export class Store {
  /** For rings in mode `lease`: the option `leases`. */
  readonly leases: LeaseStore = { acquire: (request) => this.call(() => this.lease(request)) }
  private readonly client: StoreClient
  private readonly data: SharedStoreData
  private readonly trouble: StoreTrouble

  constructor(client: StoreClient, data: SharedStoreData, trouble: StoreTrouble) {
    this.client = client
    this.data = data
    this.trouble = trouble
  }

  /**
   * The value of a key; undefined: it has none. With a token, lower ones are refused from then on.
   * @throws GyreError `STALE_TOKEN`, if there is a token, and the key has seen a higher one
   */
  get(key: string, options: WriteOptions = {}): Promise<unknown> {
    if (options.token !== undefined) return this.update(key, (value) => value, options)
    return this.call(() => structuredClone(this.data.entries.get(key)?.value))
  }

  /** @throws GyreError `STALE_TOKEN` if the key has seen a higher token; `seen` is that. */
  set(key: string, value: unknown, options: WriteOptions = {}): Promise<void> {
    return this.update(key, () => value, options).then(() => undefined)
  }

  /**
   * Changes a value in one step: `change` gets the present one, and returns the next. Resolves with that.
   * @throws GyreError `STALE_TOKEN` if the key has seen a higher token; `seen` is that
   */
  update<T>(
    key: string,
    change: (value: unknown) => T,
    { token = '0' }: WriteOptions = {},
  ): Promise<T> {
    return this.call(() => {
      const held = this.data.entries.get(key)
      const seen = held?.token ?? 0n
      if (BigInt(token) < seen) {
        const sentence = `${key} has seen token ${seen}: ${token} writes nothing`
        throw Object.assign(new GyreError('STALE_TOKEN', sentence), { seen: `${seen}` })
      }
      const value = change(structuredClone(held?.value))
      this.data.entries.set(key, { value: structuredClone(value), token: BigInt(token) })
      return value
    })
  }

  private lease({ ring, holder, giver, slots, token, ttlMs }: LeaseRequest): LeaseGrant {
    const options = { slots: MAX_SLOTS, takeAfterMs: ttlMs, opensAt: 0 }
    const ballot = this.data.leases.get(ring) ?? new LeaseGrantTable(options)
    this.data.leases.set(ring, ballot)
    const wants = [{ term: token, slots }]
    return ballot.answer(this.client.virtualMs, { wants, asker: holder, giver })
  }

  /** Has the store do something, and brings the answer back. */
  private call<T>(act: () => T): Promise<T> {
    const { client: guest } = this
    if (!guest.alive) return NEVER
    return new Promise((resolve, reject) => {
      const late = (): void => reject(new Error(`the store has not answered in ${TIMEOUT_MS} ms`))
      const cancel = guest.after(TIMEOUT_MS, late)
      this.transmit(() => {
        const answer = outcomeOf(act)
        this.transmit(() => {
          guest.when(() => {
            cancel()
            if ('error' in answer) reject(answer.error as Error)
            else resolve(answer.value)
          })
        })
      })
    })
  }

  private transmit(arrive: () => void): void {
    const delayMs = LINK_MS + this.trouble.delayMs(this.client.index)
    if (delayMs < Infinity) this.client.afterVirtual(delayMs, arrive)
  }
}

function outcomeOf<T>(act: () => T): { readonly value: T } | { readonly error: unknown } {
  try {
    return { value: act() }
  } catch (error) {
    return { error }
  }
}
