import {
  StreamRefused,
  StreamUnanswered,
  type Stream,
} from '../../../lib/network/transport/index.js'
import type { SimulationKernel } from '../../world/simulation-kernel.js'
import { VirtualSocket, type SocketHost, type SocketListener } from '../../world/virtual-socket.js'

/** Adapts one end of a simulated TCP connection to the transport's `Stream` interface. */
export class VirtualStream implements Stream, SocketListener {
  private readonly end: VirtualSocket
  private readonly fabric: SimulationKernel
  private readonly inbox: Uint8Array[] = []
  private waiting: ((message: Uint8Array | undefined) => void) | undefined
  private isClosed = false

  constructor(end: VirtualSocket, fabric: SimulationKernel) {
    this.end = end
    this.fabric = fabric
    end.listener = this
  }

  /**
   * Opens a connection, and rejects with the same errors as `Transport.connect`. Calls `unanswered`
   * if the attempt times out.
   */
  static open(
    own: SocketHost,
    other: SocketHost,
    fabric: SimulationKernel,
    timeoutMs: number,
    unanswered: () => void,
  ): Promise<Stream> {
    return new Promise((resolve, reject) => {
      VirtualSocket.open(fabric, own, other, timeoutMs, {
        opened: (end) => resolve(new VirtualStream(end, fabric)),
        refused: () => reject(new StreamRefused('connection refused')),
        unanswered: () => {
          unanswered()
          reject(new StreamUnanswered('connection timed out'))
        },
      })
    })
  }

  get isFinished(): boolean {
    return this.end.isFinished
  }

  send(message: Uint8Array): void {
    this.end.send(message)
  }

  receive(timeoutMs: number): Promise<Uint8Array | undefined> {
    const ready = this.inbox.shift()
    if (ready !== undefined || this.isClosed) return Promise.resolve(ready)
    return new Promise((resolve) => {
      const late = (): void => this.end.when(() => this.resolveReceive(undefined))
      const forever = timeoutMs === Infinity
      const cancel = forever ? () => {} : this.fabric.after(timeoutMs * 1_000, late)
      this.waiting = (message) => {
        cancel()
        resolve(message)
      }
    })
  }

  close(): void {
    this.isClosed = true
    this.end.close()
    this.resolveReceive(undefined)
  }

  onData(bytes: Uint8Array): void {
    if (this.waiting === undefined) this.inbox.push(bytes)
    else this.resolveReceive(bytes)
  }

  onClose(): void {
    this.isClosed = true
    this.resolveReceive(undefined)
  }

  private resolveReceive(message: Uint8Array | undefined): void {
    const { waiting } = this
    this.waiting = undefined
    waiting?.(message)
  }
}
