import { hash32String } from '../../base/hash.js'
import {
  CALLS,
  type CallLog,
  FAN_OUT,
  type IndexLog,
  PAGES_PER_BLOCK,
  callLogOf,
  firstUnindexedPage,
  indexName,
  indexOf,
  levelToExtend,
} from '../records/stored-calls.js'
import { PAGE_LENGTH, type StoredLog, type StoredLogs, endOf } from '../records/stored-logs.js'
import { CODEC_MARK } from '../records/value-codec.js'
import { idOf } from './call-log.js'
import { type LogsChange, edited, emptyLog, mapLogs } from './log-changes.js'
import type { PageStore } from './page-store.js'

// The index is a log-structured merge tree. It maps the start of an id to the page that contains the id.
//
//     calls     [ page ][ page ][ page ][ tail ]      16 pages become one segment of level 0
//     level 0   [ ▪ ][ ▪ ]                            4 segments become one segment of level 1
//     level 1   [ ▪ ▪ ▪ ▪ ][ ▪ ▪ ▪ ▪ ][ ▪ ▪ ▪ ▪ ]
//
// A segment of level N has 4^N blocks, among which its ids are distributed by their hash. A search
// therefore reads one block of each segment. A block never changes, and fills a page of its own, whose
// number is the block's position.

/** With its hash of 32 bits, a prefix leads to a wrong page in one of 1,000 searches among four million ids. */
const PREFIX_LENGTH = 6
const SEPARATOR = ','
/** Limits the blocks that one commit adds to a record, to about half of what its logs may have pending. */
const MAX_BLOCKS = 32

/**
 * The first fifth is a Bloom filter, so most searches read a single word of a block. The rest consists
 * of the hash of each item, followed by the low 32 bits of its page number.
 */
export type Block = Int32Array

/** A page of the calls that is not indexed yet, or a block of the index. Both are read as a block. */
export interface BlockAddress {
  readonly log: StoredLog
  readonly number: number
}

/** Visits the blocks that could name an id with this hash. */
export function forEachBlock(
  logs: StoredLogs,
  calls: CallLog,
  hash: number,
  visit: (log: StoredLog, number: number) => void,
): void {
  for (let number = firstUnindexedPage(calls); number < calls.to; number++) visit(calls, number)
  indexOf(logs).forEach((log, level) => {
    let number = log.start + blockOf(hash, level)
    for (const end of log.ends ?? []) {
      if (end > calls.from) visit(log, number)
      number += blocksAt(level)
    }
  })
}

/** Adds the pages that a block names for an id with this hash to `numbers`. */
export function findPages(block: Block, calls: CallLog, hash: number, numbers: number[]): void {
  const bits = filterBitsOf(hash)
  if ((block[filterWordOf(block, hash)] & bits) !== bits) return
  for (let at = filterLengthOf(block); at < block.length; at += 2) {
    if (block[at] !== hash) continue
    const number = calls.from + ((block[at + 1] - calls.from) >>> 0)
    if (number < calls.to) numbers.push(number)
  }
}

export async function loadBlock(
  pages: PageStore,
  key: string,
  calls: CallLog,
  address: BlockAddress,
): Promise<Block> {
  return blockWith(await loadItems(pages, key, calls, address))
}

export function blockOfPage(entries: readonly string[], number: number): Block {
  return blockWith(itemsOfPage(entries, number))
}

function blockWith(items: readonly string[]): Block {
  const block = new Int32Array(Math.ceil(2.5 * items.length))
  let at = filterLengthOf(block)
  for (const item of items) {
    const hash = hashOf(item)
    block[filterWordOf(block, hash)] |= filterBitsOf(hash)
    block[at++] = hash
    block[at++] = pageOf(item)
  }
  return block
}

function filterLengthOf(block: Block): number {
  return Math.ceil(block.length / 5)
}

/** The items of a block share the leading bits of their hashes, so the low bits select the word. */
function filterWordOf(block: Block, hash: number): number {
  return ((hash & 0xfff) * filterLengthOf(block)) >>> 12
}

/** A shift uses only the lowest five bits of its count. */
function filterBitsOf(hash: number): number {
  return (1 << (hash >>> 12)) | (1 << (hash >>> 17)) | (1 << (hash >>> 22))
}

/** An item is the start of an id, followed by the number of its page in base 36. */
function itemsOfPage(entries: readonly string[], number: number): string[] {
  const page = number.toString(36)
  return entries.map((entry) => idOf(entry).slice(0, PREFIX_LENGTH) + page)
}

async function loadItems(
  pages: PageStore,
  key: string,
  calls: CallLog,
  address: BlockAddress,
): Promise<string[]> {
  const { log, number } = address
  if (log === calls) return itemsOfPage(await loadEntries(pages, key, address), number)
  const text = log.tail[number - log.tailStart] ?? (await loadEntries(pages, key, address))[0]
  return text.trimEnd().split(SEPARATOR).slice(1)
}

/** Rejects if the page is missing, because an id that the page may contain must not run again. */
export async function loadEntries(
  pages: PageStore,
  key: string,
  { log, number }: BlockAddress,
): Promise<readonly string[]> {
  const page = await pages.load(key, log.id, number)
  if (page !== undefined) return page.entries
  const advice = 'wait until its ids have expired, or restore the entity from a backup'
  throw new Error(`a page of the remembered call ids is missing or damaged; ${advice}`)
}

/** Passes the next steps of building the index to `progress`. */
export async function extendIndex(
  pages: PageStore,
  key: string,
  confirmed: StoredLogs,
  progress: (change: LogsChange) => void,
): Promise<void> {
  // A round that writes blocks must not wait for loads, because every commit until its end carries them.
  if (indexOf(confirmed).some(({ tail }) => tail.length > 0)) return
  let logs = confirmed
  for (
    let added = 0, level;
    added < MAX_BLOCKS && (level = levelToExtend(logs)) !== undefined;
    added += level === 0 ? 1 : FAN_OUT
  ) {
    const calls = callLogOf(logs) as CallLog
    const name = indexName(level)
    const position = endOf(logs[name] ?? emptyLog())
    const read: ReadItems = async (addresses) => {
      const blocks = await Promise.all(addresses.map((one) => loadItems(pages, key, calls, one)))
      // `flat` is much slower than `concat`.
      return ([] as string[]).concat(...blocks).filter((item) => pageOf(item) >= calls.from)
    }
    const step = await (level === 0
      ? indexPages(calls, read)
      : merge(logs, calls, level, position, read))
    const change: LogsChange = (current) => {
      const isSame = callLogOf(current)?.id === calls.id
      return current && isSame && endOf(current[name] ?? emptyLog()) === position
        ? step(current)
        : current
    }
    progress(change)
    logs = change(logs) as StoredLogs
  }
}

/** Trims the segments whose pages have all been removed. A level that is being merged must not move. */
export function withoutExpiredSegments(logs: StoredLogs | undefined): StoredLogs | undefined {
  const calls = callLogOf(logs)
  if (logs === undefined || calls === undefined) return logs
  const levels = indexOf(logs)
  return mapLogs(logs, (log) => {
    const level = levels.indexOf(log)
    const ends = levels[level]?.ends ?? []
    const expired = ends.filter((end) => end <= calls.from).length
    return expired > 0 && ends.length < FAN_OUT ? withoutSegments(log, level, expired) : log
  })
}

type ReadItems = (addresses: readonly BlockAddress[]) => Promise<string[]>
type Step = (logs: StoredLogs) => StoredLogs

async function indexPages(calls: CallLog, read: ReadItems): Promise<Step> {
  const first = firstUnindexedPage(calls)
  const sources = Array.from({ length: PAGES_PER_BLOCK }, (_, at) => ({
    log: calls,
    number: first + at,
  }))
  const items = await read(sources)
  const indexedTo = first + PAGES_PER_BLOCK
  return (logs) => ({
    ...withBlocks(logs, 0, [items], indexedTo),
    [CALLS]: { ...logs[CALLS], indexedTo },
  })
}

/** Turns one block of each of the oldest segments of the level below into the next blocks of `level`. */
async function merge(
  logs: StoredLogs,
  calls: CallLog,
  level: number,
  position: number,
  read: ReadItems,
): Promise<Step> {
  const below = indexName(level - 1)
  const log: IndexLog = logs[below]
  const { start, ends = [] } = log
  const size = blocksAt(level - 1)
  const done = (position / FAN_OUT) % size
  const sources = fanOut((segment) => ({ log, number: start + segment * size + done }))
  const items = await read(sources.filter((_, segment) => ends[segment] > calls.from))
  const blocks = fanOut((): string[] => [])
  for (const item of items) blocks[blockOf(hashOf(item), level) % FAN_OUT].push(item)
  if (done < size - 1) return (current) => withBlocks(current, level, blocks)
  return (current) => ({
    ...withBlocks(current, level, blocks, ends[FAN_OUT - 1]),
    [below]: withoutSegments(current[below], level - 1, FAN_OUT),
  })
}

/** `end` is given if the blocks complete a segment. */
function withBlocks(logs: StoredLogs, level: number, blocks: string[][], end?: number): StoredLogs {
  const log: IndexLog = logs[indexName(level)] ?? emptyLog()
  const entries = blocks.map((items) => [CODEC_MARK, ...items].join(SEPARATOR).padEnd(PAGE_LENGTH))
  const ends = end === undefined ? log.ends : [...(log.ends ?? []), end]
  return { ...logs, [indexName(level)]: { ...edited(log, entries, log.start), ends } as IndexLog }
}

function withoutSegments(log: IndexLog, level: number, count: number): IndexLog {
  return { ...edited(log, [], log.start + count * blocksAt(level)), ends: log.ends?.slice(count) }
}

/** The leading bits of the hash select the block, so the ids of a block spread over adjacent blocks of the next level. */
function blockOf(hash: number, level: number): number {
  return Math.floor(((hash >>> 0) / 2 ** 32) * blocksAt(level))
}

/** Returns the number of blocks in a segment. The operator `**` would be slower. */
function blocksAt(level: number): number {
  return level === 0 ? 1 : FAN_OUT * blocksAt(level - 1)
}

export function hashOf(id: string): number {
  return hash32String(id.slice(0, PREFIX_LENGTH), 0) | 0
}

function pageOf(item: string): number {
  return Number.parseInt(item.slice(PREFIX_LENGTH), 36)
}

function fanOut<T>(create: (index: number) => T): T[] {
  return Array.from({ length: FAN_OUT }, (_, index) => create(index))
}
