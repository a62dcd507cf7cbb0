import { createHmac, timingSafeEqual } from 'node:crypto'
import { keepNewest } from '../../base/keep-newest.js'

const TIME_BYTES = 6
const RECORD_BYTES = TIME_BYTES + 32
/**
 * Maximum number of peers whose records are retained. The least recently connected peer is dropped
 * first.
 */
const MAX_PEERS = 4_096

/**
 * Detects two processes that use the same key pair. Such processes cannot connect to each other,
 * and they keep replacing each other's connections to the other members.
 *
 * Each process sends its peers an instance record, which contains the process's start time and is
 * authenticated with its secret key. A peer replies with the previous record that it received for
 * the same public key. If the record in the reply comes from a newer process, this process has been
 * superseded. Creating a record requires the secret key, so a peer cannot forge one to shut a
 * member down.
 */
export class DuplicateKeyDetector {
  readonly ownRecord: Buffer
  private readonly secretKey: Uint8Array
  private readonly startedAt: number
  private readonly records = new Map<string, Buffer>()

  /** `now` is this process's start time, in Unix milliseconds. */
  constructor(secretKey: Uint8Array, now: number) {
    this.secretKey = secretKey
    this.startedAt = now
    this.ownRecord = this.recordOf(now)
  }

  /**
   * Stores a peer's instance record, and returns that peer's previous record. Malformed records are
   * ignored.
   */
  swap(address: string, record: Buffer): Buffer | undefined {
    if (record.length !== RECORD_BYTES) return undefined
    const previous = this.records.get(address)
    this.records.delete(address)
    this.records.set(address, Buffer.from(record))
    keepNewest(this.records, MAX_PEERS)
    return previous
  }

  /**
   * Returns whether a record proves that another process with the same key pair started after this
   * process.
   */
  isSuccessor(record: Buffer, now: number): boolean {
    if (record.length !== RECORD_BYTES) return false
    const startedAt = record.readUIntBE(0, TIME_BYTES)
    // A start time in the future must come from an earlier process that ran before the clock was
    // set back.
    if (startedAt <= this.startedAt || startedAt > now) return false
    return timingSafeEqual(record, this.recordOf(startedAt))
  }

  private recordOf(startedAt: number): Buffer {
    const time = Buffer.alloc(TIME_BYTES)
    time.writeUIntBE(startedAt, 0, TIME_BYTES)
    const mac = createHmac('sha256', this.secretKey).update('gyre instance').update(time).digest()
    return Buffer.concat([time, mac])
  }
}
