import type {
  DialBack,
  PathMessage,
  RelayOpen,
  Reverse,
  Standby,
} from '../../conversations/index.js'
import { type Endpoint, endpointOf } from '../../core/index.js'
import { type Runtime, sleep } from '../../runtime/index.js'
import type { Stream, Transport } from '../../transport/index.js'
import { decodeStream, encodeStream, encodeUserPacket } from '../../wire/index.js'
import type { Driver } from '../driver/network-driver.js'
import type { Roster } from '../members/member-roster.js'
import { type PathAttempt, racePaths } from './path-race.js'
import { HEAD_START_MS, HOP_MS, type Paths } from './peer-dialer.js'

/**
 * The timeout for a connection that a peer has requested. It is shorter than the peer's own
 * timeout, so that the peer learns of a failure.
 */
const BACK_MS = 1_200
/**
 * The limits on relaying: concurrent connections per requesting member, and bytes per millisecond
 * per connection.
 */
const RELAYED_MAX = 32
const RELAYED_BYTES_A_MS = 65_536
/** The duration of a dial-back, and the number of datagrams that are sent during it. */
const DIAL_MS = 1_500
const DATAGRAMS = 3
/** Maximum number of standby connections that this member accepts. */
const STANDBYS_MAX = 1_024

interface RelayServerDeps {
  readonly id: string
  readonly label: number
  readonly runtime: Runtime
  readonly roster: Pick<Roster, 'endpointOf' | 'get' | 'isLive'>
  readonly transport: Pick<Transport, 'connect' | 'send'>
  readonly driver: Pick<Driver, 'post' | 'serve'>
  readonly dialer: Paths
  /** Pings a member over the channel that is already open to it, and resolves with whether it responds. */
  readonly pingChannel: (id: string) => Promise<boolean>
}

/**
 * Helps other members to work around broken links. It relays their connections, connects back to them on
 * request, holds their standby connections, and dials back so that they can test their reachability.
 */
export class RelayServer {
  private readonly parts: RelayServerDeps
  /** The number of connections that are being relayed for each member. */
  private readonly relaying = new Map<string, number>()

  constructor(parts: RelayServerDeps) {
    this.parts = parts
  }

  /**
   * Handles an inbound connection that belongs to a fallback path or a dial-back. Resolves with
   * true if the connection has been handed over and must stay open.
   */
  async serve(stream: Stream, first: PathMessage): Promise<boolean> {
    if ('reversed' in first) return this.parts.dialer.take(stream, first.reversed)
    if ('relayOpen' in first) await this.relay(stream, first.relayOpen)
    if ('standby' in first) await this.stand(stream, first.standby)
    if ('dialBack' in first) await this.dialBack(stream, first.dialBack)
    return false
  }

  /**
   * Opens a connection to a member that cannot connect to us, and serves it. Requests over a standby
   * connection are exempt from the budget, because they are the only path to us and carry probes.
   */
  async answerReverse(
    to: string,
    { number, failed }: Reverse,
    isStandby: boolean = false,
  ): Promise<void> {
    const { driver, roster, transport } = this.parts
    // If the number is one that we issued, the datagram is not a request. It is part of a
    // dial-back, or reports that the peer could not connect.
    if (this.parts.dialer.acceptDatagram(to, number)) return
    const endpoint = roster.endpointOf(to)
    if (endpoint === undefined || failed) return
    const dial = (): Promise<Stream> => transport.connect(endpoint, BACK_MS)
    const dialing = isStandby ? dial() : this.parts.dialer.budget.spend('serve', to, dial)
    // Reporting a failure here would make the member conclude that connections are blocked.
    if (dialing === undefined) return
    const stream = await dialing.catch(() => void this.parts.dialer.failures++)
    if (stream === undefined) {
      // The member cannot test our channel to it, and would otherwise conclude that it is cut off.
      void this.parts.pingChannel(to)
      return driver.post(to, encodeUserPacket({ reverse: { number, failed: true } }))
    }
    stream.send(encodeStream({ reversed: { from: Buffer.from(this.parts.id), number } }))
    await driver.serve(stream)
  }

  /**
   * Accepts a standby connection from a member that cannot be connected to, and holds it until it
   * closes.
   */
  private async stand(stream: Stream, { label, from }: Standby): Promise<void> {
    const id = Buffer.from(from).toString()
    const endpoint = this.parts.roster.endpointOf(id)
    const isOurs = (label | 0) === this.parts.label && endpoint !== undefined
    if (!isOurs || this.parts.dialer.standbys.size >= STANDBYS_MAX) return
    // If the member is reachable at its own address, this connection may come from an impostor that
    // wants to intercept its calls.
    if (await this.answers(endpoint, id)) return
    this.parts.dialer.standbys.set(id, stream)
    this.parts.dialer.detours++
    stream.inUse = true
    // The peer sends nothing more, so this waits until the connection closes.
    await stream.receive(Infinity)
    if (this.parts.dialer.standbys.get(id) === stream) this.parts.dialer.standbys.delete(id)
  }

  /** Returns whether the given member responds to a TCP ping at the endpoint. */
  private async answers(endpoint: Endpoint, id: string): Promise<boolean> {
    const stream = await this.parts.transport.connect(endpoint, HOP_MS).catch(() => undefined)
    stream?.send(encodeStream({ ping: { sequence: 1, target: Buffer.from(id) } }))
    const bytes = await stream?.receive(HOP_MS)
    stream?.close()
    const message = bytes && decodeStream(bytes)
    return message !== undefined && 'ack' in message
  }

  /**
   * Dials back to a member or an operator's client over UDP and TCP, so that the requester can tell
   * whether it is reachable.
   */
  private async dialBack(stream: Stream, { label, from, number, port }: DialBack): Promise<void> {
    const { driver, roster, runtime, transport } = this.parts
    const id = Buffer.from(from).toString()
    // Never dial an IP address supplied in the message, or a peer could make us connect to
    // arbitrary hosts.
    const { peerIp } = stream
    const isOutside = id === '' && peerIp !== undefined && port
    const endpoint = isOutside ? endpointOf(peerIp, port) : roster.endpointOf(id)
    if (endpoint === undefined || (label | 0) !== this.parts.label) return
    if (!this.parts.dialer.budget.take('serve', id)) return
    const reversed = encodeStream({ reversed: { from: Buffer.from(this.parts.id), number } })
    const dial = async (): Promise<boolean> => {
      const back = await transport.connect(endpoint, DIAL_MS)
      back.send(reversed)
      // The requester closes the connection as soon as it has read the message.
      await back.receive(HOP_MS)
      back.close()
      return true
    }
    const dialled = dial().catch(() => false)
    for (let i = 0; i < DATAGRAMS; i++) {
      if (isOutside) transport.send(endpoint, reversed, reversed.length)
      else driver.post(id, encodeUserPacket({ reverse: { number } }))
      await sleep(runtime, DIAL_MS / DATAGRAMS)
    }
    const streams = await dialled
    stream.send(encodeStream({ dialedBack: { streams, seconds: runtime.epochSeconds() } }))
  }

  /**
   * Connects a member to a target member, and forwards data in both directions until either side
   * closes.
   */
  private async relay(stream: Stream, { label, from, target }: RelayOpen): Promise<void> {
    const { id, roster, runtime } = this.parts
    const [asker, to] = [Buffer.from(from).toString(), Buffer.from(target).toString()]
    const count = this.relaying.get(asker) ?? 0
    const isOurs = (label | 0) === this.parts.label && roster.isLive(asker)
    const refusal = !isOurs ? `${asker} is no live member here` : count >= RELAYED_MAX ? 'busy' : ''
    // Never relay a plaintext connection. The target would see it as coming from this member, and
    // so from a holder of the key.
    const isAllowed = refusal === '' && !stream.isClear
    const canReach = isAllowed && to !== id && to !== asker && roster.isLive(to)
    this.relaying.set(asker, count + 1)
    try {
      const far =
        canReach &&
        (await this.parts.dialer.budget
          .spend('serve', to, () => racePaths(runtime, this.hopsTo(to)))
          ?.catch(() => undefined))
      const said = refusal || (far ? '' : `${to} cannot be reached`)
      stream.send(encodeStream({ relayOpened: { refusal: said } }))
      if (far) await Promise.all([this.pass(stream, far), this.pass(far, stream)])
    } finally {
      const left = (this.relaying.get(asker) as number) - 1
      if (left === 0) this.relaying.delete(asker)
      else this.relaying.set(asker, left)
    }
  }

  /**
   * Yields the attempts for the second hop of a relayed connection, which never uses another relay.
   */
  private *hopsTo(to: string): Generator<PathAttempt> {
    yield [this.parts.dialer.direct(to, HOP_MS), HEAD_START_MS]
    if (this.parts.roster.get(to)?.relays) yield [this.parts.dialer.reversed(to), 0]
  }

  private async pass(from: Stream, to: Stream): Promise<void> {
    from.inUse = true
    for (;;) {
      const bytes = await from.receive(Infinity)
      if (bytes === undefined) break
      to.send(bytes)
      await to.taken?.()
      const waitMs = Math.floor(bytes.length / RELAYED_BYTES_A_MS)
      if (waitMs > 0) await sleep(this.parts.runtime, waitMs)
    }
    to.close()
    from.close()
  }
}
