import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import { type Endpoint, isLoopback, parseEndpoint } from '../base/endpoint.js'
import { GyreError, badOption, errorMessage } from '../base/error.js'
import { formatValue } from '../base/option-validation.js'
import { decodeText, encodeText } from './batching/index.js'
import type { Discovery, Found } from '../index.js'

/** The pause before a member renews its entry, which also restores an entry that has been lost. */
const RENEW_MS = 5_000
/** The time in which the running members restore their entries, even if one renewal times out. */
const RESTORE_MS = 2 * RENEW_MS
/**
 * The age at which an entry is deleted. This is less than the default `joinTimeoutMs`, so a stale
 * entry cannot make a join fail.
 */
const EXPIRY_MS = 3 * RENEW_MS
/** A running member reports this many failed renewals in a row. Fewer are normal in a failover. */
const REPORTED_FAILURES = 3
/**
 * A member reports another member that has overwritten its entry this many times. A predecessor at the
 * same address, its late write and a restore of the database each replace the entry once.
 */
const REPORTED_OVERWRITES = 4
/** The name is part of a primary key, whose size PostgreSQL limits. */
const MAX_NAME_LENGTH = 256

/** The entries of one cluster in a database. */
export interface SeedEntries {
  /**
   * Writes an entry, and returns the id in the entry that it has replaced, if there was one. Unless
   * `expiryMs` is 0, also deletes the entries that are older than that.
   */
  write(endpoint: Endpoint, id: string, expiryMs: number): Promise<string | undefined>
  /** Returns the endpoint, the id and the time of every entry, the most recently written first. */
  read(): Promise<readonly (readonly string[])[]>
  /** Deletes an entry, unless another member has taken over its endpoint. */
  remove(endpoint: Endpoint, id: string): Promise<unknown>
  /** Returns the IP address that the database sees as the source of this host's connections. */
  clientIp(): Promise<string | undefined>
}

interface RegistryEntry {
  readonly endpoint: Endpoint
  readonly id: string
  readonly stamp: string
}

interface RegistrySettings {
  /** The name of the database product, for messages. */
  readonly database: string
  readonly name: string
  readonly timeoutMs: number
}

/**
 * Creates a discovery source for members that register themselves in a database. A member writes its
 * entry before it reads the others, so of any two members, at least one finds the other.
 *
 * After an outage of the database, the entries of running members are old or missing, and a starting
 * member cannot know whether an outage has just ended. A lookup therefore ignores the age of entries,
 * and each member relies only on the time for which its own requests have succeeded:
 *
 *     first write ──► RESTORE_MS: the list is complete ──► EXPIRY_MS: old entries are deleted
 *          ▲                                                               │
 *          └────────────────────────── any failure ────────────────────────┘
 *
 * @throws GyreError `BAD_OPTION`
 */
export function seedRegistry(settings: RegistrySettings, unlimited: SeedEntries): Discovery {
  const { name } = settings
  if (typeof name !== 'string' || name === '' || name.length > MAX_NAME_LENGTH) {
    throw badOption(
      `name: expected a string of 1 to ${MAX_NAME_LENGTH} characters, such as the name of the cluster, got ${formatValue(name)}`,
    )
  }
  const entries: SeedEntries = {
    write: (...args) => request(settings, "write this member's entry in", unlimited.write(...args)),
    read: () => request(settings, 'read', unlimited.read()),
    remove: (...args) => request(settings, 'delete an entry from', unlimited.remove(...args)),
    clientIp: () => request(settings, 'read', unlimited.clientIp()).catch(() => undefined),
  }
  // Several members of one process may share the source.
  const registrations = new Set<Registration>()
  const watchers = new Set<() => void>()
  /** The entries outlast a failed lookup, so that a partition can heal without the database. */
  let listed: readonly RegistryEntry[] = []

  return {
    gyreRegistry: {
      failure: () => [...registrations].find(({ keepsFailing }) => keepsFailing)?.failure,
      entries: () => listed,
      rivalAt: (self: Endpoint) =>
        [...registrations].find(({ endpoint }) => endpoint === self)?.rival,
    },
    async find(): Promise<Found> {
      const own = [...registrations]
      await Promise.all(own.map((one) => one.ensureWritten()))
      // A further request would delay the exit of a member that has stopped meanwhile.
      if (own.length > 0 && registrations.size === 0) return { endpoints: [], failures: [] }
      const isComplete = own.some((one) => one.isListComplete)
      const isLocal = own.some(({ endpoint }) => isLoopback(endpoint))
      let failure = own.find((one) => one.failure)?.failure
      try {
        listed = parseEntries(await entries.read(), isLocal)
      } catch (error) {
        failure = error as GyreError
        for (const one of own) one.restartWait()
      }
      const ids = new Map(listed.map(({ endpoint, id }) => [endpoint, [id]]))
      const found = { endpoints: [...ids.keys()], ids }
      if (failure !== undefined) return { ...found, failures: [failure] }
      const ownIp = own.length === 0 ? await entries.clientIp() : undefined
      return { ...found, failures: [], ownIp, isComplete }
    },
    watch(changed): () => void {
      watchers.add(changed)
      return () => void watchers.delete(changed)
    },
    announce(endpoint, id = ''): () => Promise<void> {
      const notify = (): void => watchers.forEach((changed) => changed())
      const registration = new Registration(entries, endpoint, encodeText(id), notify)
      registrations.add(registration)
      return () => {
        registrations.delete(registration)
        return registration.withdraw()
      }
    },
  }
}

/** Keeps the entry of one member in the database. */
class Registration {
  readonly endpoint: Endpoint
  /** The error of the latest write, if that write has failed. */
  failure: GyreError | undefined
  private readonly entries: SeedEntries
  private readonly id: string
  private readonly changed: () => void
  /** The number of writes since the latest failed request. They are at least `RENEW_MS` apart. */
  private successes = 0
  private failures = 0
  /** The latest other id that a write has replaced, how often that has happened, and the writes since then. */
  private overwrites:
    | { readonly id: string; readonly count: number; writesSince: number }
    | undefined
  private writing: Promise<void> | undefined
  private timer: NodeJS.Timeout | undefined
  private isWithdrawn = false

  /** `changed` is called when a new lookup would have a different outcome. */
  constructor(entries: SeedEntries, endpoint: Endpoint, id: string, changed: () => void) {
    this.entries = entries
    this.endpoint = endpoint
    this.id = id
    this.changed = changed
    void this.renew()
  }

  get isListComplete(): boolean {
    return this.successes * RENEW_MS > RESTORE_MS
  }

  get keepsFailing(): boolean {
    return this.failures >= REPORTED_FAILURES
  }

  /** The id of another member that keeps registering the same endpoint. */
  get rival(): string | undefined {
    const { overwrites } = this
    return overwrites && overwrites.count >= REPORTED_OVERWRITES ? overwrites.id : undefined
  }

  /** Writes the entry now if it may be missing. Resolves even if that fails. */
  async ensureWritten(): Promise<void> {
    if (this.successes === 0) await this.renew()
  }

  /** Records a failed request, after which the database may have lost entries. */
  restartWait(): void {
    this.successes = 0
  }

  async withdraw(): Promise<void> {
    this.isWithdrawn = true
    clearTimeout(this.timer)
    // A write that is in flight would restore the entry. Without such a write, the request must be
    // sent before the application closes its client.
    if (this.writing !== undefined) await this.writing
    // A request to a failing database would only delay the exit. The other members delete the entry.
    if (this.failure === undefined) await this.entries.remove(this.endpoint, this.id)
  }

  private renew(): Promise<void> {
    return (this.writing ??= this.write())
  }

  private async write(): Promise<void> {
    clearTimeout(this.timer)
    const wasComplete = this.isListComplete
    const hadRival = this.rival !== undefined
    const expiryMs = this.successes * RENEW_MS >= EXPIRY_MS ? EXPIRY_MS : 0
    let hasChanged: boolean
    try {
      this.recordReplaced(await this.entries.write(this.endpoint, this.id, expiryMs))
      this.successes++
      hasChanged = this.failure !== undefined || this.isListComplete !== wasComplete
      this.failure = undefined
      this.failures = 0
    } catch (error) {
      this.restartWait()
      this.failure = error as GyreError
      hasChanged = ++this.failures === REPORTED_FAILURES || wasComplete
    }
    this.writing = undefined
    if (this.isWithdrawn) return
    this.timer = setTimeout(() => this.renew(), RENEW_MS).unref()
    if (hasChanged || hadRival !== (this.rival !== undefined)) this.changed()
  }

  /**
   * A lookup could miss a rival for ever, because lookups can always follow this member's own write. A
   * write misses a rival only occasionally, when the order of the two members' writes changes.
   */
  private recordReplaced(id: string = this.id): void {
    const { overwrites } = this
    if (id !== this.id) {
      this.overwrites = { id, count: (overwrites?.count ?? 0) + 1, writesSince: 0 }
    } else if (overwrites && ++overwrites.writesSince * RENEW_MS >= EXPIRY_MS) {
      this.overwrites = undefined
    }
  }
}

/**
 * Limits the wait for a response, because the user's own function may never finish.
 * @throws GyreError `SEEDS_UNREADABLE`
 */
function request<T>(settings: RegistrySettings, action: string, response: Promise<T>): Promise<T> {
  const { database, name, timeoutMs } = settings
  return new Promise((resolve, reject) => {
    const fail = (cause: unknown): void => {
      // The pools are shared with the entity stores, whose message would name the wrong feature.
      const isLate = cause instanceof GyreError && cause.code === 'DEADLINE'
      // If a host name has several addresses, the error of a failed connection has only a code.
      const detail = errorMessage(cause) || String(Object(cause).code)
      const reason = isLate ? `no response within ${timeoutMs} ms (timeoutMs)` : detail
      const message = `cannot ${action} the seeds ${JSON.stringify(name)} in ${database}: ${reason}`
      reject(new GyreError('SEEDS_UNREADABLE', message, { cause }))
    }
    const expire = (): void => fail(new GyreError('DEADLINE', 'the request has timed out'))
    // If the event loop was blocked, the response may be waiting in the socket.
    const timer = setTimeout(() => setImmediate(expire), timeoutMs).unref()
    void response.then(resolve, fail).finally(() => clearTimeout(timer))
  })
}

/** A loopback entry may come from another host, so only a member on loopback uses such entries. */
function parseEntries(rows: readonly (readonly string[])[], isLocal: boolean): RegistryEntry[] {
  const entries: RegistryEntry[] = []
  for (const [text, id, stamp] of rows) {
    try {
      const endpoint = parseEndpoint(text)
      if (isLocal || !isLoopback(endpoint)) entries.push({ endpoint, id: decodeText(id), stamp })
    } catch {
      // An entry that another tool has written must not hide the others.
    }
  }
  return entries
}
