import { CPU_COST_US } from './cpu-budgets.js'
import { REJECTED, type SimulationKernel } from './simulation-kernel.js'

/**
 * The first wait before a lost segment is sent again, doubled each time (RFC 6298): for a SYN, and for
 * data.
 */
const OPEN_RETRY_US = 1_000_000
const DATA_RETRY_US = 200_000
/** A segment that has not got through for this long breaks the stream. */
const RETRANSMISSION_LIMIT_US = 30_000_000
/**
 * After this long without traffic an operating system checks whether the other end still knows the
 * stream.
 */
const KEEP_ALIVE_US = 30_000_000
/** How soon the reset of a firewall comes back. */
const RESET_US = 1_000

/** The process and the host at one end of a stream. */
export interface SocketHost {
  readonly index: number
  /** How the host answers a new stream. `nothing`: the host is gone. */
  readonly answers: 'takes' | 'refuses' | 'nothing'
  /** The ends that its process has open. */
  readonly ends: Set<VirtualSocket>
  /** Another process has opened a stream: set `end.user` to receive from it. */
  accept(end: VirtualSocket): void
  /** Has the process handle an input of `length` bytes, once it gets processor time. */
  when(run: () => void): void
}

/** The host at the address of a node that is not there: streams to it get no answer. */
export function unreachableHost(index: number): SocketHost {
  const noop = (): void => {}
  return { index, answers: 'nothing', ends: new Set(), accept: noop, when: noop }
}

/** Receives what arrives at one end of a stream. */
export interface SocketListener {
  heard(bytes: Uint8Array): void
  /** The other end has closed it, or it is broken: nothing more comes. */
  ended(): void
}

/** Something that is on its way to the other end. */
interface Segment {
  readonly length: number
  /** The first wait before it is sent again. */
  readonly retryUs: number
  readonly arrived: () => void
  /** Whether the segment asks for the stream. */
  readonly opens?: boolean
  /** Called once it is on its way, and not lost. */
  readonly left?: () => void
  /** A firewall has answered it with a reset; by default the stream ends. */
  readonly rejected?: () => void
}

/** The outcome of opening a stream: at most one of these is called. */
export interface OpenEvents {
  opened(end: VirtualSocket): void
  /** The host runs, but refuses the stream. */
  refused(): void
  /** The host has not answered in time. */
  unanswered(): void
}

/**
 * One end of a virtual stream: messages in order, over the same network as the datagrams. Lost segments
 * are sent again, after longer and longer waits, until the stream counts as broken.
 */
export class VirtualSocket {
  listener: SocketListener | undefined
  private peer!: VirtualSocket
  private readonly host: SocketHost
  private readonly kernel: SimulationKernel
  /** Its process has ended. */
  private gone = false
  private closed = false
  /** Whether the other end's system has ended the stream in order (a FIN), not by a reset or a time-out. */
  isFinished = false
  /** Its host no longer knows it, since a firewall has reset it. */
  private isForgotten = false
  /** Segments that have not got through yet; sent one after the other. */
  private readonly queue: Segment[] = []
  /** When the last segment arrives. Later segments arrive no earlier, so the order is kept. */
  private busyUntil = 0

  private constructor(host: SocketHost, kernel: SimulationKernel) {
    this.host = host
    this.kernel = kernel
  }

  /** Opens a stream with a SYN and a SYN-ACK; the first message is the third segment. */
  static open(
    kernel: SimulationKernel,
    own: SocketHost,
    other: SocketHost,
    withinMs: number,
    events: OpenEvents,
  ): void {
    const near = new VirtualSocket(own, kernel)
    const far = new VirtualSocket(other, kernel)
    near.peer = far
    far.peer = near
    own.ends.add(near)
    kernel.cpu.charge(own.index, CPU_COST_US.connection)
    let over = false
    const end = (tell: () => void): void => {
      if (over) return
      over = true
      cancel()
      near.when(tell)
    }
    // A process that stands still is told once it goes on: what is abandoned before tells it nothing.
    const cancel = kernel.after(withinMs * 1_000, () => {
      end(() => (near.abandon(), events.unanswered()))
    })
    const refuse = (): void => end(() => (near.abandon(), events.refused()))
    const arrived = (): void => {
      const { answers } = other
      if (answers === 'nothing' || over) return
      if (answers === 'refuses') {
        const delay = kernel.judgeStream(other.index, own.index, 0)
        if (delay >= 0) kernel.after(delay, refuse)
        return
      }
      other.ends.add(far)
      // The host accepts the stream even while the process stands still; but where its answer does not get
      // through, there is none.
      const accept = (): void => {
        kernel.cpu.charge(other.index, CPU_COST_US.connection)
        other.accept(far)
      }
      const left = (): void => far.when(accept)
      const opened = (): void => end(() => events.opened(near))
      far.enqueue({ length: 0, retryUs: OPEN_RETRY_US, arrived: opened, left })
    }
    near.enqueue({ length: 0, retryUs: OPEN_RETRY_US, arrived, opens: true, rejected: refuse })
  }

  send(message: Uint8Array): void {
    const bytes = message.slice()
    const { kernel: fabric, host, peer } = this
    fabric.cpu.charge(host.index, CPU_COST_US.send)
    for (const one of fabric.observers.streamed) one.streamed(host.index, peer.host.index, bytes)
    const arrived = (): void => this.peer.arrive(bytes)
    this.enqueue({ length: bytes.length, retryUs: DATA_RETRY_US, arrived })
  }

  close(): void {
    if (this.closed) return
    this.closed = true
    this.host.ends.delete(this)
    this.enqueue({ length: 0, retryUs: DATA_RETRY_US, arrived: () => this.peer.finish() })
  }

  /**
   * The process at this end has been killed; its operating system ends the stream in order, and says so once.
   */
  kill(): void {
    this.abandon()
    this.tell(() => this.peer.finish())
  }

  /** Answers a segment for a stream that is no longer known here. */
  private reset(): void {
    this.abandon()
    this.tell(() => this.peer.end())
  }

  private tell(arrived: () => void): void {
    const { kernel: fabric, host, peer } = this
    const delay = fabric.judgeStream(host.index, peer.host.index, 0)
    if (delay >= 0) fabric.after(delay, arrived)
  }

  /** The process at this end has ended, and its host too: the other end is not told. */
  abandon(): void {
    this.gone = true
    this.host.ends.delete(this)
  }

  /** A firewall ends the stream and tells both ends. */
  cut(): void {
    this.end()
    this.peer.end()
  }

  /**
   * The host of an abandoned end runs again and does not know the stream; the other end notices it
   * later.
   */
  revive(): void {
    this.kernel.after(KEEP_ALIVE_US, () => this.peer.end())
  }

  private arrive(bytes: Uint8Array): void {
    const { kernel: fabric, host, peer } = this
    if ((this.gone || this.isForgotten) && host.answers !== 'nothing') return this.reset()
    fabric.trace.datagram(fabric.time, peer.host.index, host.index, bytes, bytes.length)
    this.when(() => this.listener?.heard(bytes))
  }

  private finish(): void {
    this.isFinished = !this.closed
    this.end()
  }

  private end(): void {
    this.when(() => {
      if (this.closed) return
      this.closed = true
      this.host.ends.delete(this)
      this.listener?.ended()
    })
  }

  /** Has the process at this end handle an input, unless it has ended. */
  when(run: () => void): void {
    if (this.gone) return
    this.host.when(() => {
      if (!this.gone) run()
    })
  }

  /** A firewall has reset this end alone: the other one notices it once it sends, or later. */
  private reject(): void {
    this.end()
    this.isForgotten = true
    this.revive()
  }

  private enqueue(segment: Segment): void {
    this.queue.push(segment)
    if (this.queue.length === 1) this.transmitNext()
  }

  /** Sends the first segment until it gets through, then the next one. */
  private transmitNext(): void {
    const { kernel: fabric, host, peer, queue } = this
    const since = fabric.time
    const attempt = (waitUs: number): void => {
      const [{ length, arrived, opens, left, rejected = () => this.reject() }] = queue
      if (this.gone) return
      const delay = fabric.judgeStream(host.index, peer.host.index, length, opens)
      if (delay === REJECTED) return void fabric.after(RESET_US, rejected)
      if (delay < 0) {
        if (fabric.time - since >= RETRANSMISSION_LIMIT_US) return this.end()
        return void fabric.after(waitUs, () => attempt(2 * waitUs))
      }
      this.busyUntil = Math.max(this.busyUntil, fabric.time + delay)
      fabric.after(this.busyUntil - fabric.time, arrived)
      queue.shift()
      if (queue.length > 0) this.transmitNext()
      left?.()
    }
    attempt(queue[0].retryUs)
  }
}
