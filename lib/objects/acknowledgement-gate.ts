import type { Duplex } from 'node:stream'

/** The interval at which held output checks whether the owner's claim has been decided. */
const POLL_MS = 20

interface AcknowledgementGateDeps {
  readonly clock: { after(ms: number, callback: () => void): unknown }
  /** Whether this member may act for the socket's object. */
  readonly check: () => boolean
  /** Aborted once this member has lost the object's slot. */
  readonly signal: AbortSignal
}

/**
 * Holds the output of an attached socket while this member cannot prove that it owns the socket's object,
 * as after a pause. Any output may acknowledge a write, which would be lost if another member has taken
 * over. `cork` is not sufficient, because `end` flushes a corked socket.
 */
export class AcknowledgementGate {
  private readonly socket: Duplex
  private readonly deps: AcknowledgementGateDeps
  /** The calls of `write` and `end`, in order. */
  private held: { readonly method: (...args: never[]) => unknown; readonly args: unknown[] }[] = []
  /** Whether some output has been discarded, so that later output would corrupt the stream. */
  private isMuted = false
  private readonly end: () => void

  constructor(socket: Duplex, deps: AcknowledgementGateDeps) {
    this.socket = socket
    this.deps = deps
    this.end = socket.end.bind(socket)
  }

  install(): void {
    const { socket } = this
    const { write, end } = socket
    socket.write = (...args: unknown[]) => this.pass(write, args) === true
    socket.end = (...args: unknown[]) => (this.pass(end, args), socket)
  }

  private pass(method: (...args: never[]) => unknown, args: unknown[]): unknown {
    const { socket, deps } = this
    if (this.held.length === 0 && !this.isMuted && deps.check())
      return Reflect.apply(method, socket, args)
    if (this.held.push({ method, args }) === 1) deps.clock.after(POLL_MS, this.settle)
    return false
  }

  private readonly settle = (): void => {
    const { socket, deps, held } = this
    const isConfirmed = !this.isMuted && deps.check()
    if (!isConfirmed && !this.isMuted && !deps.signal.aborted && !socket.destroyed)
      return void deps.clock.after(POLL_MS, this.settle)
    this.held = []
    if (isConfirmed) {
      for (const { method, args } of held) Reflect.apply(method, socket, args)
      if (!socket.writableNeedDrain) socket.emit('drain')
      return
    }
    this.isMuted = true
    this.end()
    // A discarded write succeeds, like any write that the client never reads.
    for (const { args } of held) {
      const done = args.at(-1)
      if (typeof done === 'function') done()
    }
  }
}
