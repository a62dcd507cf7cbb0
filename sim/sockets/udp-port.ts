import type { TcpAddress } from './tcp-connection.js'
import { LOOPBACK, LOOPBACK_US, type TcpHost, type TcpStack } from './tcp-network.js'

const WILDCARD = '0.0.0.0'

interface UdpReceiver {
  receive(bytes: Buffer, from: TcpAddress): void
  /** Called when a host has reported that no socket is bound to a datagram's port. */
  refused(): void
}

/** The bound ports of each process, by address and port. */
const tables = new WeakMap<TcpHost, Map<string, UdpPort[]>>()

/** The kernel's side of a user's UDP socket. Its datagrams meet the same faults as those of gyre. */
export class UdpPort {
  readonly local: TcpAddress
  /** The only address with which a connected socket exchanges datagrams. */
  peer: TcpAddress | undefined
  private readonly stack: TcpStack
  private readonly receiver: UdpReceiver
  private readonly table: Map<string, UdpPort[]>
  private readonly key: string

  /** A node ignores `name`, which refers to the real network. The test plays the host of that name. */
  constructor(stack: TcpStack, name: string, wanted: number, receiver: UdpReceiver) {
    const { host, network } = stack
    this.stack = stack
    this.receiver = receiver
    this.table = tables.get(host) ?? new Map()
    tables.set(host, this.table)
    network.isUsed = true
    const isNamed = stack.isTest && name !== WILDCARD && name !== '::'
    const address = isNamed ? network.register(name) : network.addressOf(host.index)
    const keyOf = (port: number): string => `${isNamed ? address : WILDCARD}:${port}`
    let port = wanted
    if (wanted === 0) while (this.table.has(keyOf((port = stack.nextPort()))));
    this.key = keyOf(port)
    this.local = { address, family: 'IPv4', port }
  }

  /** Returns false if the port is in use. If it may be shared, the latest socket receives. */
  open(canShare: boolean): boolean {
    if (this.table.has(this.key) && !canShare) return false
    this.table.set(this.key, [this, ...(this.table.get(this.key) ?? [])])
    return true
  }

  close(): void {
    const others = this.table.get(this.key)?.filter((one) => one !== this) ?? []
    if (others.length > 0) this.table.set(this.key, others)
    else this.table.delete(this.key)
  }

  send(bytes: Buffer, to: TcpAddress): void {
    const { host, network } = this.stack
    const { world } = network
    const isLocal = to.address === LOOPBACK
    const target = isLocal ? host.index : network.indexOf(to.address)
    if (target < 0 || !host.alive) return
    const from = isLocal ? { ...this.local, address: LOOPBACK } : this.local
    this.transmit(host.index, target, bytes, (arrived) => {
      const other = world.hostAt(target)
      const table = other.alive ? tables.get(other) : undefined
      const [port] =
        table?.get(`${to.address}:${to.port}`) ?? table?.get(`${WILDCARD}:${to.port}`) ?? []
      if (port?.accepts(from)) {
        world.trace.event(world.time, target, host.index, 0)
        other.when(() => port.receiver.receive(arrived, from), Math.max(1, arrived.length))
      } else if (this.peer !== undefined && !other.hostIsGone) {
        this.transmit(target, host.index, Buffer.alloc(0), () => host.when(this.receiver.refused))
      }
    })
  }

  // oxlint-disable-next-line no-unused-private-class-members -- the sending port calls it
  private accepts({ address, port }: TcpAddress): boolean {
    return this.peer === undefined || (this.peer.address === address && this.peer.port === port)
  }

  /** Calls `arrive` for each copy of the datagram that the network delivers. */
  private transmit(source: number, target: number, bytes: Buffer, arrive: (bytes: Buffer) => void) {
    const { world } = this.stack.network
    const deliver = (delayUs: number, payload: Uint8Array): void => {
      const copy = Buffer.from(payload)
      if (delayUs < Infinity) world.after(Math.round(delayUs), () => arrive(copy))
    }
    if (source === target) return deliver(LOOPBACK_US, bytes)
    const { length } = bytes
    if (Math.max(source, target) === world.nodes) {
      const extraUs = 1_000 * world.storeTrouble.delayMs(Math.min(source, target))
      return deliver(world.judgeStream(source, target, length) + extraUs, bytes)
    }
    const fields = { source, target, bytes, length, stream: false, opens: false, time: world.time }
    const packet = Object.assign(world.network.packet, fields)
    if (!world.network.judge(packet)) return
    for (const extraUs of [0, ...packet.copies]) {
      deliver(packet.delayUs + extraUs, packet.bytes.subarray(0, packet.length))
    }
  }
}
