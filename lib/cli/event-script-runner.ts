import { spawn } from 'node:child_process'
import { once } from 'node:events'

/** Upper bound on events that wait for their turn; more of them push out the oldest. */
const MAX_QUEUED_EVENTS = 100

/** Time-out of the program for one event. */
const SCRIPT_TIMEOUT_MS = 5_000

interface ScriptEvent {
  readonly event: string
  readonly [detail: string]: unknown
}

/** Runs a program for each event, one after the other, with the event as JSON on its standard input. */
export class EventScriptRunner {
  private readonly path: string
  private readonly waiting: ScriptEvent[] = []
  private readonly failed: (why: string) => void
  private running: Promise<void> | undefined
  /** Events that were pushed out since that was last said. */
  private dropped = 0
  private readonly timeoutMs: number

  /** `failed` is called when the program has failed, with the reason. */
  constructor(path: string, failed: (why: string) => void, timeoutMs: number = SCRIPT_TIMEOUT_MS) {
    this.failed = failed
    this.path = path
    this.timeoutMs = timeoutMs
  }

  /** `event.event` names it, also in the environment variable `GYRE_EVENT`. */
  enqueue(event: ScriptEvent): void {
    if (this.waiting.push(event) > MAX_QUEUED_EVENTS) {
      this.waiting.shift()
      this.dropped++
    }
    this.running ??= this.runAll()
  }

  /** Resolves once the last event has been told; others that still wait are left out. */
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

  /** Resolves with the program's exit code; null: it was killed. */
  private async spawnScript(event: ScriptEvent): Promise<number | null> {
    const env = { ...process.env, GYRE_EVENT: event.event }
    const input = `${JSON.stringify(event)}\n`
    const limits = { timeout: this.timeoutMs, killSignal: 'SIGKILL' } as const
    // Throws for some failures, such as a program that is just being written, and emits others.
    const child = spawn(this.path, { ...limits, env, stdio: ['pipe', 'ignore', 'inherit'] })
    const exited = once(child, 'exit') as Promise<[number | null]>
    // A program that does not read its input ends it early. If this process may open no more files, there is
    // no input at all, and `exited` rejects.
    child.stdin?.on('error', () => {}).end(input)
    const [code] = await exited
    return code
  }
}
