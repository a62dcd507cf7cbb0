import { spawn } from 'node:child_process'
import { once } from 'node:events'

/** Maximum number of queued events. When the queue is full, the oldest event is dropped. */
const MAX_QUEUED_EVENTS = 100

/** Time after which the script is killed. */
const SCRIPT_TIMEOUT_MS = 5_000

interface ScriptEvent {
  readonly event: string
  readonly [detail: string]: unknown
}

/**
 * Runs a user's script once per event, sequentially, passing the event as JSON on standard input.
 */
export class EventScriptRunner {
  private readonly path: string
  private readonly waiting: ScriptEvent[] = []
  private readonly failed: (why: string) => void
  private running: Promise<void> | undefined
  /** Number of events dropped since the last warning. */
  private dropped = 0
  private readonly timeoutMs: number

  /** `failed` is called with a message when the script fails or events are dropped. */
  constructor(path: string, failed: (why: string) => void, timeoutMs: number = SCRIPT_TIMEOUT_MS) {
    this.failed = failed
    this.path = path
    this.timeoutMs = timeoutMs
  }

  /**
   * Queues an event. The script also receives the event's name in the `GYRE_EVENT` environment
   * variable.
   */
  enqueue(event: ScriptEvent): void {
    if (this.waiting.push(event) > MAX_QUEUED_EVENTS) {
      this.waiting.shift()
      this.dropped++
    }
    this.running ??= this.runAll()
  }

  /**
   * Discards all queued events except the last, and resolves when the script has handled that
   * event.
   */
  async end(): Promise<void> {
    this.waiting.splice(0, this.waiting.length - 1)
    await this.running
  }

  private async runAll(): Promise<void> {
    for (let event = this.waiting.shift(); event; event = this.waiting.shift()) {
      await this.run(event)
      if (this.dropped > 0)
        this.failed(`event script ${this.path} is too slow; ${this.dropped} events were dropped`)
      this.dropped = 0
    }
    this.running = undefined
  }

  private async run(event: ScriptEvent): Promise<void> {
    const code = await this.spawnScript(event).catch((error: Error) => error.message)
    if (code !== 0)
      this.failed(`event script ${this.path} failed on event "${event.event}": ${code ?? 'killed'}`)
  }

  /** Runs the script and resolves with its exit code, or with null if it was killed. */
  private async spawnScript(event: ScriptEvent): Promise<number | null> {
    const env = { ...process.env, GYRE_EVENT: event.event }
    const input = `${JSON.stringify(event)}\n`
    const limits = { timeout: this.timeoutMs, killSignal: 'SIGKILL' } as const
    // `spawn` reports some failures by throwing, and others by emitting `error`. For example, it
    // throws if the script file is still being written.
    const child = spawn(this.path, { ...limits, env, stdio: ['pipe', 'ignore', 'inherit'] })
    const exited = once(child, 'exit') as Promise<[number | null]>
    // Ignore write errors, because the script may exit without reading its input. If this process
    // has run out of file descriptors, `stdin` is missing and `exited` rejects.
    child.stdin?.on('error', () => {}).end(input)
    const [code] = await exited
    return code
  }
}
