import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import { GyreError } from '../../../base/error.js'
import type { Client, Duplicate } from './redis-clients.js'

/** A spare that is not used closes its connections, so that it cannot keep the process alive. */
const MAX_IDLE_MS = 5_000

/** A duplicate of the user's client, which is connected only while it is being used. */
export class Spare {
  readonly createdAt: number = performance.now()
  /** Whether an attempt to connect has failed, for whatever reason. */
  hasFailed: boolean = false
  private readonly original: Client
  private open: { readonly copy: Duplicate; readonly idle: NodeJS.Timeout } | undefined
  private running = 0
  private isRetired = false

  constructor(original: Client) {
    this.original = original
  }

  evaluate(script: string, keys: string[], args: string[], timeoutMs: number): Promise<unknown> {
    return this.send((copy) => copy.evaluate(script, keys, args), timeoutMs)
  }

  async send(request: (copy: Duplicate) => Promise<unknown>, timeoutMs: number): Promise<unknown> {
    const open = (this.open ??= this.connect())
    this.running++
    try {
      const response = open.copy.ready.then(() => request(open.copy))
      return await respondsWithin(response, timeoutMs)
    } finally {
      if (--this.running === 0 && this.isRetired) this.close()
      if (this.open === open) open.idle.refresh()
    }
  }

  /** Closes the connections once the scripts that are in flight have finished. */
  retire(): void {
    this.isRetired = true
    if (this.running === 0) this.close()
  }

  close(): void {
    const { open } = this
    if (open === undefined) return
    this.open = undefined
    clearTimeout(open.idle)
    const destroy = async (): Promise<unknown> => open.copy.destroy()
    // A client that is destroyed while it is connecting can still open a connection afterwards.
    void Promise.allSettled([destroy(), open.copy.ready.then(destroy, destroy)])
  }

  private connect(): NonNullable<Spare['open']> {
    const copy = this.original.duplicate()
    copy.ready.catch(() => (this.hasFailed = true))
    const idle = setTimeout(() => this.running === 0 && this.close(), MAX_IDLE_MS).unref()
    return { copy, idle }
  }
}

export function respondsWithin(response: Promise<unknown>, timeoutMs: number): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const expire = (): void => {
      const message = `Redis did not respond within ${Math.round(timeoutMs)} ms, so the script may or may not have run; check the server and the connection to it`
      reject(new GyreError('DEADLINE', message))
    }
    // If the event loop was blocked, the response may be waiting in the socket.
    const timer = setTimeout(() => setImmediate(expire), timeoutMs)
    void response.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}
