import { performance } from 'node:perf_hooks'
import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { GyreError, errorMessage } from '../../base/error.js'
import type { DatagramSocket } from '../../network/transport/internal.js'
import type {
  ThreadDatagram,
  ThreadCommand,
  ThreadReport,
  ThreadOptions,
} from './thread-messages.js'

/** Minimum time between attempts to restart the thread. */
const RESTART_DELAY_MS = 1_000

/** A UDP socket that runs in the heartbeat thread. The thread is restarted if it exits. */
export class ThreadedUdpSocket extends EventEmitter implements DatagramSocket {
  private readonly of: Omit<ThreadOptions, 'processedCount'>
  private readonly script: string
  private worker!: Worker
  /**
   * A counter in shared memory. It counts the datagrams that the main thread has processed since
   * the heartbeat thread last started.
   */
  private processedCount!: Int32Array
  /**
   * The latest configuration command of each kind. These commands are sent again after the thread
   * restarts.
   */
  private readonly replayedCommands = new Map<string, ThreadCommand>()
  private outgoing: ThreadDatagram[] = []
  private done: ((error?: Error) => void)[] = []
  private closed = false

  constructor(script: string, of: Omit<ThreadOptions, 'processedCount'>) {
    super()
    this.script = script
    this.of = of
  }

  /**
   * Starts the thread, and resolves once it has bound the socket.
   * @throws GyreError `BAD_OPTION` if the thread cannot start, or the system error if binding fails
   */
  async start(): Promise<void> {
    this.processedCount = new Int32Array(new SharedArrayBuffer(4))
    const worker = spawnWorker(this.script, { ...this.of, processedCount: this.processedCount })
    this.worker = worker
    const startedAt = performance.now()
    const ended = once(worker, 'exit').then(() =>
      Promise.reject(new Error('the thread exited immediately')),
    )
    const first = Promise.race([once(worker, 'message'), ended])
    const [report] = (await first.catch(throwStartError)) as [ThreadReport]
    if ('refused' in report)
      throw Object.assign(new Error(report.refused), { code: report.refused })
    worker.on('message', (next: ThreadReport) => this.onReport(next))
    worker.on('error', (error) => this.emit('error', error))
    worker.on('exit', () => void this.restart(performance.now() - startedAt))
    for (const configure of this.replayedCommands.values()) this.post(configure)
  }

  /**
   * Sends a configuration command, which stays in effect until the next command of the same kind.
   */
  configure(configure: ThreadCommand): void {
    this.replayedCommands.set(Object.keys(configure)[0], configure)
    this.post(configure)
  }

  private post(configure: ThreadCommand): void {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread, no window
    this.worker.postMessage(configure)
  }

  /**
   * Restarts the thread. `livedMs` is how long the previous thread ran. If it exited soon after
   * starting, the restart is delayed to avoid a tight crash loop.
   */
  private async restart(livedMs: number): Promise<void> {
    await sleep(Math.max(0, RESTART_DELAY_MS - livedMs), undefined, { ref: false })
    while (!this.closed) {
      const begun = this.start().then(() => true)
      if (await begun.catch((error) => void this.emit('error', error))) return
      await this.worker.terminate()
      await sleep(RESTART_DELAY_MS, undefined, { ref: false })
    }
  }

  /**
   * Queues a datagram. Datagrams that are sent in the same tick are passed to the thread as one
   * batch.
   */
  send(
    buffer: Uint8Array,
    _offset: number,
    length: number,
    port: number,
    ip: string,
    done: (error?: Error) => void,
  ): void {
    if (this.outgoing.length === 0) queueMicrotask(() => this.flush())
    this.outgoing.push([Uint8Array.from(buffer.subarray(0, length)), ip, port])
    this.done.push(done)
  }

  async close(): Promise<void> {
    this.closed = true
    // There is no thread if the first one could not be created.
    await this.worker?.terminate()
  }

  private flush(): void {
    this.post({ send: this.outgoing })
    this.outgoing = []
    for (const done of this.done.splice(0)) done()
  }

  private onReport(report: ThreadReport): void {
    if ('received' in report) {
      for (const [bytes, address, port] of report.received) {
        Atomics.add(this.processedCount, 0, 1)
        const family = address.includes(':') ? 'IPv6' : 'IPv4'
        this.emit('message', bytes, { address, port, family, size: bytes.length })
      }
    } else if ('failed' in report) this.emit('failed', report.failed)
    else if ('announced' in report) this.emit('announced', report.announced)
    else this.emit('error', new Error('the UDP socket of the heartbeat thread failed'))
  }
}

function spawnWorker(script: string, workerData: ThreadOptions): Worker {
  // The thread only forwards datagrams, so a small heap is enough and saves memory.
  const resourceLimits = { maxYoungGenerationSizeMb: 2, maxOldGenerationSizeMb: 64 }
  try {
    // The main program's flags and preloaded modules are not passed on.
    return new Worker(script, { eval: true, workerData, resourceLimits, execArgv: [], env: {} })
  } catch (cause) {
    return throwStartError(cause)
  }
}

function throwStartError(cause: unknown): never {
  const description = `thread: cannot start the heartbeat thread: ${errorMessage(cause)}`
  const help = 'check that this process may start worker threads, or remove the option'
  throw new GyreError('BAD_OPTION', `${description}; ${help}`, { cause })
}
