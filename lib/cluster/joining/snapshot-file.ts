import { readFileSync } from 'node:fs'
import { GyreError } from '../../base/error.js'
import { type Endpoint, parseEndpoint } from '../../core/index.js'
import {
  BLOCK_BYTES,
  readReplaced,
  replaceFile,
  withWriteTimeout,
} from '../../files/replace-file.js'
import { type EventNotifier, CoalescingTimer, type Runtime } from '../../runtime/index.js'
import type { VoterMemory } from '../../ownership/index.js'
import type { SigningIdentity, TrustedKeys } from '../../encryption/index.js'
import type { Roster, SnapshotContent } from '../members/member-roster.js'

/** Least interval of two writes. */
const WRITE_MS = 5_000
/**
 * Upper bound for one write. A disk that hangs must not keep the member from ending, nor have others wait for
 * the answer of a voter for longer than a lease lasts.
 */
const WRITE_MS_MAX = 2_000
/** The most endpoints that are kept. */
const ENDPOINTS_MAX = 100
const VERSION = 1

export const NOTHING: SnapshotContent = {
  incarnation: 0,
  genesis: 0,
  termMs: 0,
  endpoints: [],
  voters: new Map(),
  pins: {},
}

/**
 * Reads what an earlier run of this member wrote. A missing file is no failure; one that cannot be read
 * or understood is reported as a `fault`, and ignored.
 */
export function readSnapshot(
  path: string,
  cluster: string,
  notifier: Pick<EventNotifier, 'fault'>,
): SnapshotContent {
  try {
    return readReplaced(path, (file) => contentOf(readFileSync(file, 'utf8'), cluster))
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (code === 'ENOENT') return NOTHING
    const sentence = `${path} is ignored: ${message}`
    notifier.fault(new GyreError('SNAPSHOT_DAMAGED', sentence, { cause }))
    return NOTHING
  }
}

function contentOf(text: string, cluster: string): SnapshotContent {
  // An empty file was made to be mounted.
  if (text === '') return NOTHING
  const found = JSON.parse(text) as Record<string, unknown>
  const { version, cluster: name, incarnation, genesis, termMs = 0, endpoints } = found
  const { ids, voters = {}, pins = {} } = found
  const known =
    version === VERSION &&
    Number.isSafeInteger(incarnation) &&
    Number.isSafeInteger(genesis) &&
    Number.isSafeInteger(termMs) &&
    Array.isArray(endpoints)
  if (!known) throw new Error('unknown snapshot format')
  if (name !== cluster) throw new Error(`it is of the cluster ${String(name)}`)
  return {
    incarnation: incarnation as number,
    genesis: genesis as number,
    termMs: termMs as number,
    endpoints: endpoints.map(parseEndpoint),
    ...(Array.isArray(ids) && { ids: ids.map(String) }),
    voters: votersIn(voters as object),
    pins: pinsIn(pins as object),
  }
}

/** The part of our rings that is kept. */
interface RingsKept {
  /** When the latest term was minted that they have seen. */
  readonly latestTermMs: number
  /** The memory of their voters, by the ring's name. */
  readonly voters: ReadonlyMap<string, VoterMemory>
}

/** Writes terms as digits: they have more bits than a number in JSON. */
function termsAsDigits(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value
}

/** Checks public keys. @throws Error for an invalid one */
function pinsIn(found: object): TrustedKeys {
  const keys = Object.entries(found)
  if (keys.every(([, key]) => /^[A-Za-z0-9+/]{43}=$/.test(String(key)))) return found as TrustedKeys
  throw new Error('pins: invalid public key')
}

/** Checks the memories of voters. @throws Error for an invalid one */
function votersIn(found: object): Map<string, VoterMemory> {
  const isList = (list: unknown): boolean => {
    return Array.isArray(list) && list.every((id) => typeof id === 'string')
  }
  return new Map(
    Object.entries(found).map(([ring, { voters, ceiling, promised, accepted }]) => {
      const { epoch, ids, next } = voters
      const areLists = [ids, next, accepted.next].every((list) => isList(list))
      if (!areLists || !Number.isSafeInteger(epoch))
        throw new Error(`voters of the ring ${ring}: invalid`)
      const vote = { ballot: BigInt(accepted.ballot), next: accepted.next }
      const terms = { ceiling: BigInt(ceiling), promised: BigInt(promised) }
      return [ring, { voters: { epoch, ids, next }, ...terms, accepted: vote }]
    }),
  )
}

interface SnapshotParts {
  readonly runtime: Runtime
  readonly roster: Pick<Roster, 'remember'>
  readonly rings: RingsKept
  readonly identity?: Pick<SigningIdentity, 'pins'> | undefined
  readonly notifier: Pick<EventNotifier, 'fault'>
}

interface SnapshotOptions {
  readonly path: string
  /** The cluster's name. */
  readonly cluster: string
  /** The content of the file when we started. */
  readonly past: SnapshotContent
  readonly writeMsMax?: number
}

/** Keeps our incarnation and the addresses of others in a file; writes changes at most once in 5 s. */
export class Snapshot {
  private readonly parts: SnapshotParts
  private readonly options: SnapshotOptions
  private readonly saving: CoalescingTimer
  /** The text that the file is to hold. */
  private text = ''
  /** Whether a write waits for the one before it: it will write the latest text. */
  private isQueued = false
  private endpoints: readonly Endpoint[]
  private ids: readonly string[] | undefined
  private lastText = ''
  private failing = false
  private stopped = false
  /** Resolves when all writes that were begun so far have ended, with whether the last one has worked. */
  private writes: Promise<boolean> = Promise.resolve(true)

  constructor(parts: SnapshotParts, options: SnapshotOptions) {
    this.parts = parts
    this.options = options
    this.endpoints = options.past.endpoints
    this.ids = options.past.ids
    this.saving = new CoalescingTimer(parts.runtime, () => this.write())
  }

  /** To be called when what the file holds may have changed: has it written within 5 s. */
  touch(): void {
    if (!this.stopped) this.saving.schedule(WRITE_MS)
  }

  /**
   * Writes at once. Resolves with whether all of it outlasts a loss of power now: false after an error, and
   * after 2 s without an answer of the disk.
   */
  async keep(): Promise<boolean> {
    if (this.stopped) return false
    this.write()
    return this.written()
  }

  /** Writes for the last time. Resolves when that is done, or with a `fault` if the disk takes too long. */
  async stop(): Promise<void> {
    this.saving.stop()
    this.write()
    this.stopped = true
    await this.written()
  }

  /** Leaves the file to the process that has taken our id. */
  giveUp(): void {
    this.saving.stop()
    this.stopped = true
  }

  private write(): void {
    if (this.stopped) return
    const { incarnation, genesis, endpoints, ids } = this.parts.roster.remember()
    // When alone, we keep the endpoints known before: the others may still be there.
    if (endpoints.length > 0) {
      this.endpoints = endpoints.slice(0, ENDPOINTS_MAX)
      this.ids = ids?.slice(0, ENDPOINTS_MAX)
    }
    const { cluster } = this.options
    const { endpoints: kept } = this
    const { latestTermMs: termMs } = this.parts.rings
    const voters = Object.fromEntries(this.parts.rings.voters)
    const pins = this.parts.identity?.pins
    const known = { incarnation, genesis, termMs, endpoints: kept, ids: this.ids, voters, pins }
    this.text = JSON.stringify({ version: VERSION, cluster, ...known }, termsAsDigits)
    if (this.isQueued) return
    this.isQueued = true
    this.writes = this.writes.then(() => this.replace())
  }

  /** Resolves with whether the writes that were begun so far have worked, within the time that they have. */
  private async written(): Promise<boolean> {
    const { writeMsMax = WRITE_MS_MAX } = this.options
    return withWriteTimeout(writeMsMax, this.writes).catch(({ code }: NodeJS.ErrnoException) => {
      this.fail(String(code))
      return false
    })
  }

  private async replace(): Promise<boolean> {
    const { text } = this
    this.isQueued = false
    if (text === this.lastText) return true
    // After an error the file may have the old text or the new one.
    this.lastText = ''
    try {
      // On a full disk a whole block can still be overwritten.
      const blanks = ' '.repeat(Math.max(0, BLOCK_BYTES - Buffer.byteLength(text)))
      await replaceFile(this.options.path, text + blanks)
      this.lastText = text
      this.failing = false
      return true
    } catch (cause) {
      this.fail(String((cause as NodeJS.ErrnoException).code), cause)
      this.touch()
      return false
    }
  }

  /** Reports the first of several failures in a row. */
  private fail(why: string, cause?: unknown): void {
    const sentence = `cannot write ${this.options.path}: ${why}`
    const error = new GyreError('SNAPSHOT_UNWRITABLE', sentence, { cause })
    if (!this.failing) this.parts.notifier.fault(error)
    this.failing = true
  }
}

/**
 * Memories of the voters of our rings, by the ring's name. A snapshot keeps them across restarts.
 */
export class VoterMemories {
  private readonly known: Map<string, VoterMemory>
  private readonly keep: (() => Promise<boolean>) | undefined
  /**
   * Number of changes, and of those that are certainly on the disk: what we found there may not be synced.
   */
  private changes = 1
  private written = 0

  /**
   * `keep` writes the snapshot; resolves with whether that has worked. Undefined: this member keeps nothing.
   */
  constructor(
    { keep }: { readonly keep: (() => Promise<boolean>) | undefined },
    { past }: { readonly past: ReadonlyMap<string, VoterMemory> },
  ) {
    this.known = new Map(past)
    this.keep = keep
  }

  get all(): ReadonlyMap<string, VoterMemory> {
    return this.known
  }

  /** Whether changes are still to be written; never without a snapshot. */
  get isUnwritten(): boolean {
    return this.keep !== undefined && this.written < this.changes
  }

  of(ring: string): VoterMemory | undefined {
    return this.known.get(ring)
  }

  remember(ring: string, memory: VoterMemory): void {
    this.known.set(ring, memory)
    this.changes++
  }

  /** Calls back once all of it is safe, or with false if it cannot be. */
  async whenKept(then: (isKept: boolean) => void): Promise<void> {
    const { changes } = this
    const isKept = (await this.keep?.()) ?? false
    if (isKept) this.written = Math.max(this.written, changes)
    then(isKept)
  }
}
