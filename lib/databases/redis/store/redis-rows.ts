import { GyreError } from '../../../base/error.js'
import {
  encodeText,
  newerLayoutError,
  RETRY,
  WakeBand,
  type Change,
  type Outcome,
  type RowServer,
} from '../../batching/index.js'
import type { EntityRow, KeyPage, KeyPageRequest } from '../../../entities/stores/entity-store.js'
import type { Evaluate } from '../../guards.js'
import {
  COMMIT,
  DUE,
  KEY_SUFFIXES,
  KEYS,
  LAYOUT,
  LOAD,
  NO_TIME,
  TIME_LENGTH,
} from './entity-scripts.js'
import { readInfo } from './redis-risks.js'

/** The rows of one entity type on a Redis server. */
export class RedisRows implements RowServer {
  private readonly evaluate: Evaluate
  /** The common beginning of the type's Redis keys, which contains their hash tag. */
  private readonly stem: string
  private readonly band: WakeBand

  constructor(
    evaluate: Evaluate,
    prefix: string,
    type: string,
    beside?: string,
    band: WakeBand = new WakeBand(),
  ) {
    const tag = encodeText(beside ?? type).replaceAll(/[%{}]/g, encodeURIComponent)
    this.evaluate = evaluate
    this.band = band
    this.stem = `${prefix}{${tag}}${beside === undefined ? '' : `:${type}`}`
  }

  get listsBySlot(): boolean {
    return this.band.listsBySlot
  }

  async load(keys: readonly string[]): Promise<Outcome<EntityRow | undefined>[]> {
    const reply = await this.run(LOAD, [...keys])
    return keys.map((key, index) => {
      if (2 * index >= reply.length) return RETRY
      const [head, data] = [reply[2 * index], reply[2 * index + 1]]
      if (head === '' && data === '') return undefined
      if (head === '' || data === '') {
        return new GyreError(
          'BAD_STORE',
          `cannot load the entity "${key}" because part of its row is missing from the Redis keys ${this.stem}:*; restore the keys from a backup, and set maxmemory-policy to noeviction`,
        )
      }
      const time = head.slice(0, TIME_LENGTH)
      const row = { etag: head.slice(TIME_LENGTH), data }
      return time === NO_TIME ? row : { ...row, wakeAt: this.band.decode(decodeTime(time)) }
    })
  }

  async commit(changes: readonly Change[]): Promise<Outcome<boolean>[]> {
    const args: string[] = []
    for (const { action, key, expected, row } of changes) {
      const time =
        row.wakeAt === undefined ? NO_TIME : encodeTime(this.band.encode(key, row.wakeAt))
      args.push(action, key, expected, time + row.etag, row.data)
    }
    return (await this.run(COMMIT, args)).map((outcome) => {
      if (outcome === 'done' || outcome === 'conflict') return outcome === 'done'
      return new GyreError(
        'BAD_STORE',
        `Redis rejected the row of an entity: ${outcome}; check the server's memory and persistence`,
      )
    })
  }

  async due(now: number, page: KeyPageRequest): Promise<KeyPage> {
    const { cursor = '', limit } = page
    const bounds = this.band.rangesOf(now, page).flatMap(([from, until]) => {
      // A range ends before the next higher time, so that it includes all keys that wake at `until`.
      const [first, end] = [encodeTime(from), encodeTime(until, 1n)]
      if (end <= cursor) return []
      return [cursor < first ? `[${first}` : `(${cursor}`, `(${end}`]
    })
    const members = await this.run(DUE, [String(limit), ...bounds])
    const keys = members.map((member) => member.slice(TIME_LENGTH))
    return keys.length < limit ? { keys } : { keys, cursor: members[members.length - 1] }
  }

  async keys({ cursor = '0', order = '', limit, containing }: KeyPageRequest): Promise<KeyPage> {
    const filter = containing === undefined ? [] : [containing]
    // A custom store that combines several servers may pass on the order of another server's cursor.
    const issuer = order.startsWith(`${cursor}@`) ? order.slice(cursor.length + 1) : ''
    const [next, id, ...keys] = await this.run(KEYS, [cursor, issuer, String(limit), ...filter])
    const page = next === '0' ? { keys } : { keys, cursor: next, order: `${next}@${id}` }
    if (cursor === '0') return { ...page, continuity: 'continued' }
    if (id === '') return { ...page, continuity: 'unknown' }
    if (issuer === '') return page
    return { ...page, continuity: id === issuer ? 'continued' : 'restarted' }
  }

  /** Reads the settings of the server that holds these rows. */
  readInfo(): ReturnType<typeof readInfo> {
    return readInfo(this.evaluate, this.redisKeys())
  }

  private redisKeys(): string[] {
    return KEY_SUFFIXES.map((suffix) => `${this.stem}:${suffix}`)
  }

  private async run(script: string, args: string[]): Promise<string[]> {
    const { evaluate, stem } = this
    const reply = await evaluate(script, this.redisKeys(), args)
    if (!Array.isArray(reply)) {
      throw new GyreError(
        'BAD_OPTION',
        `evaluate: expected a function that resolves with the script's reply, got ${typeof reply} as its result`,
      )
    }
    // A client can be configured to return buffers instead of strings.
    const [layout, ...values] = reply.map(String)
    if (layout !== LAYOUT) throw newerLayoutError(`the Redis data in ${stem}:*`, layout, LAYOUT)
    return values
  }
}

const SIGN_BIT = 1n << 63n
const ALL_BITS = (1n << 64n) - 1n
const scratch = new DataView(new ArrayBuffer(8))

/**
 * Encodes a time as hexadecimal digits whose alphabetical order is the numerical order, and then
 * advances the result by `steps`. A sorted set of such strings can be paged from any member. With
 * times as scores, a page could not begin among the keys that have the same time.
 */
function encodeTime(time: number, steps: bigint = 0n): string {
  // Adding zero converts negative zero to zero.
  scratch.setFloat64(0, time + 0)
  const bits = scratch.getBigUint64(0) ^ (time < 0 ? ALL_BITS : SIGN_BIT)
  return (bits + steps).toString(16).padStart(TIME_LENGTH, '0')
}

function decodeTime(digits: string): number {
  const bits = BigInt(`0x${digits}`)
  scratch.setBigUint64(0, bits ^ (bits < SIGN_BIT ? ALL_BITS : SIGN_BIT))
  return scratch.getFloat64(0)
}
