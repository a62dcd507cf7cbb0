import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'

interface Response {
  readonly value?: unknown
  readonly error?: { readonly message: string; readonly code?: string }
}

const EXITED: Response = { error: { message: 'the process has exited', code: 'EXITED' } }

/**
 * Controls a child process that has called `serveCommands`. Commands reach the process through a pipe,
 * whatever the network does.
 */
export class MemberProcess {
  readonly id: string
  readonly child: ChildProcess
  /** Resolves with the exit code and the signal. */
  readonly exited: Promise<unknown[]>
  /** Resolves when the process accepts commands or has exited. */
  readonly ready: Promise<unknown>
  private readonly pending = new Map<number, (response: Response) => void>()
  private nextRequest = 0

  /** `onReport` receives everything that the process passes to `report`. */
  constructor(id: string, child: ChildProcess, onReport: (report: any) => void = () => {}) {
    this.id = id
    this.child = child
    this.exited = once(child, 'close')
    const serving = new Promise((resolve) => {
      child.on('message', (message: any) => {
        if (message.isServing) resolve(undefined)
        else if (message.report !== undefined) onReport(message.report)
        else this.pending.get(message.request)?.(message)
      })
    })
    this.ready = Promise.race([serving, this.exited])
    child.on('close', () => this.pending.forEach((settle) => settle(EXITED)))
  }

  get requestsInFlight(): number {
    return this.pending.size
  }

  /** Runs a command in the process. A rejection has the `code` of the command's error, or `EXITED`. */
  async run<T = any>(command: string, ...args: unknown[]): Promise<T> {
    const request = this.nextRequest++
    const response = new Promise<Response>((resolve) => this.pending.set(request, resolve))
    await this.ready
    this.child.send({ request, command, args }, (failure) => {
      if (failure) this.pending.get(request)?.(EXITED)
    })
    const { value, error } = await response
    this.pending.delete(request)
    if (error === undefined) return value as T
    throw Object.assign(new Error(`${command} on ${this.id}: ${error.message}`), {
      code: error.code,
    })
  }

  /** Sends a signal, and resolves when the process has exited. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.child.kill(signal)
    await this.exited
  }
}
