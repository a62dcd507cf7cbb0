import type { MemoryAccount, Reclaimable } from '../../../base/load/memory-account.js'
import { TransientMap } from '../../../base/transient-map.js'
import type { Message } from '../../sockets/message.js'

export const MAX_ATTEMPT_BYTES: number = 32 * 2 ** 20
/** The memory that a string or a byte array needs beside its contents. */
const [TEXT_OVERHEAD, BINARY_OVERHEAD] = [32, 256]
/** The share of its messages that a log keeps when it exceeds a budget. */
const KEPT_SHARE = 0.25

/** Receives each new broadcast of a run, and the number of broadcasts before it. */
export type OutputListener = (message: Message, position: number) => void

/** The numbered broadcasts of one run, on its runner or mirrored on the owner of its key. */
export class OutputLog implements Reclaimable {
  /** The first broadcasts, without a gap. The array only grows, because replays read it. */
  messages: Message[] = []
  /** The number of broadcasts, including those that are not retained. */
  count = 0
  bytes = 0
  /** Whether the function has started in this process. */
  isOriginal = false
  /** The number of users, for `OutputLogs`. */
  users = 0
  /** Called before the first broadcast is counted, so that a dormant feed misses nothing. */
  onFirstMessage: (() => void) | undefined = undefined
  readonly listeners: Set<OutputListener> = new Set()
  readonly run: string
  private readonly memory: MemoryAccount

  constructor(run: string, memory: MemoryAccount) {
    this.run = run
    this.memory = memory
  }

  add(message: Message): void {
    if (this.count === 0) this.onFirstMessage?.()
    const position = this.count++
    if (position === this.messages.length) this.retain(message)
    for (const listener of this.listeners) listener(message, position)
  }

  /** Keeps only the first messages. No later message is retained, because it would follow a gap. */
  truncate(share: number): void {
    const { messages, bytes } = this
    this.messages = messages.slice(0, Math.floor(share * messages.length))
    this.bytes = this.messages.reduce((sum, message) => sum + costOf(message), 0)
    this.memory.chargeOutput(this.bytes - bytes)
    if (this.bytes === 0) this.memory.outputs.delete(this)
  }

  shrink(): void {
    this.truncate(KEPT_SHARE)
  }

  private retain(message: Message): void {
    const { memory } = this
    const bytes = costOf(message)
    this.messages.push(message)
    this.bytes += bytes
    memory.chargeOutput(bytes)
    memory.outputs.add(this)
    if (this.bytes > MAX_ATTEMPT_BYTES) this.shrink()
    memory.reclaim()
  }
}

/** Keeps one log for each run that is in use, so that an owner that is also the runner needs no copy. */
export class OutputLogs {
  private readonly memory: MemoryAccount
  private readonly byRun = new TransientMap<string, OutputLog>()

  constructor(memory: MemoryAccount) {
    this.memory = memory
  }

  acquire(run: string): OutputLog {
    const log = this.byRun.get(run) ?? new OutputLog(run, this.memory)
    if (log.users++ === 0) this.byRun.set(run, log)
    return log
  }

  release(log: OutputLog): void {
    if (--log.users > 0) return
    this.byRun.delete(log.run)
    if (log.messages.length > 0) log.truncate(0)
  }

  /** Returns the memory of all logs to the account, which outlives the type. */
  close(): void {
    for (const log of this.byRun.values()) log.truncate(0)
  }
}

export function costOf(message: Message): number {
  const overhead = typeof message === 'string' ? TEXT_OVERHEAD : BINARY_OVERHEAD
  return overhead + Buffer.byteLength(message)
}
