import { errorMessage } from '../../base/error.js'
import type { Call, Outcome } from '../calls/call.js'
import type { EntityRecord } from '../records/entity-record.js'
import { type CallLog, callLogOf } from '../records/stored-calls.js'
import { type StoredLogs, endOf } from '../records/stored-logs.js'
import type { BlockCache } from './block-cache.js'
import {
  type BlockAddress,
  findPages,
  forEachBlock,
  hashOf,
  loadBlock,
  loadEntries,
} from './call-index.js'
import { findEntry, isRead, repeatedOutcome } from './call-log.js'
import type { PageStore } from './page-store.js'

interface SearchHost {
  readonly definition: { readonly name: string }
  readonly pages: PageStore
  readonly blocks: BlockCache
  wallMs(): number
}

/** Finds out whether an entity remembers the id of a call. It waits only for pages that are not cached. */
export class CallSearch {
  isFinished = true
  /** The response to the call if it must not run, once the search has finished. */
  outcome: Outcome | undefined = undefined
  /** See `Attempt.settle`. A call with an id of its own never repeats a change, so it reports none. */
  hasChanged = false
  private readonly host: SearchHost
  private readonly call: Call
  private readonly callId: string
  private readonly record: EntityRecord
  private readonly calls: CallLog | undefined
  private readonly wallMs: number

  constructor(host: SearchHost, call: Call, record: EntityRecord) {
    this.host = host
    this.call = call
    this.callId = call.callId as string
    this.record = record
    this.calls = callLogOf(record.logs)
    this.wallMs = host.wallMs()
  }

  /** Returns whether the search still covers every call that the working copy remembers. */
  covers(record: EntityRecord): boolean {
    const [before, now] = [this.calls, callLogOf(record.logs)]
    if (record !== this.record || now?.id !== before?.id) return false
    return now === undefined || endOf(now) === endOf(before as CallLog)
  }

  /** `etag` is that of the row on which the record is based. `finished` is called only after a wait. */
  start(etag: string | undefined, finished: () => void): void {
    const { calls, callId } = this
    if (calls === undefined || calls.expiresAt <= this.wallMs) return
    if (this.examine(calls.tail) || calls.from === calls.to) return
    const logs = this.record.logs as StoredLogs
    const cached = this.host.blocks.open(this.call.key, etag)
    const hash = hashOf(callId)
    const candidates: number[] = []
    const uncached: BlockAddress[] = []
    forEachBlock(logs, calls, hash, (log, number) => {
      const block = cached.logs.get(log.id)?.get(number)
      if (block === undefined) uncached.push({ log, number })
      else findPages(block, calls, hash, candidates)
    })
    if (candidates.length + uncached.length === 0) return
    this.isFinished = false
    const search = async (): Promise<void> => {
      const { pages, blocks } = this.host
      const { key } = this.call
      const loaded = await Promise.all(
        uncached.map(async (one) => [one, await loadBlock(pages, key, calls, one)] as const),
      )
      if (loaded.length > 0) blocks.keep(key, cached, loaded, logs, calls)
      for (const [, block] of loaded) findPages(block, calls, hash, candidates)
      for (const number of candidates) {
        if (this.examine(await loadEntries(pages, key, { log: calls, number }))) return
      }
    }
    void search()
      .catch((error: unknown) => {
        this.outcome = {
          retry: `the callId cannot be checked: ${errorMessage(error)}`,
          isLasting: true,
        }
      })
      .finally(() => {
        this.isFinished = true
        finished()
      })
  }

  private examine(entries: readonly string[]): boolean {
    const entry = findEntry(entries, this.call, this.wallMs)
    if (entry === undefined) return false
    this.outcome = repeatedOutcome(entry, this.host.definition.name, this.call)
    this.hasChanged = this.call.inheritedTtlMs !== undefined && !isRead(entry)
    return true
  }
}
