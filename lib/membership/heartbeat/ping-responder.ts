import {
  ALIVE,
  incarnationOf,
  labelOf,
  PACKET,
  PacketReader,
  PacketWriter,
  stateOf,
} from '../core/index.js'
import {
  DatagramCipher,
  parseKey,
  Keyring,
  MixedModeDatagramCipher,
  type CipherRuntime,
} from '../../network/encryption/index.js'
import { withChecksum, withoutChecksum } from '../../network/transport/internal.js'
import { decodeBlockMessage, encodeBlockMessage } from './block-query.js'
import type { MemberIdentity } from './thread-messages.js'

/**
 * A placeholder for the peer's address. One value is enough for all peers, because each ack is sent
 * immediately to the source of the ping.
 */
const ANY_PEER = ''

/** Responds to pings on behalf of the member while the main thread is blocked. */
export class PingResponder {
  private readonly member: MemberIdentity
  private readonly reader = new PacketReader()
  private readonly writer = new PacketWriter(1_400)
  private readonly cipher: DatagramCipher | undefined

  constructor(member: MemberIdentity, runtime: CipherRuntime) {
    this.member = member
    const { keys, cluster, isMixed } = member
    if (keys.length === 0) return
    const keyring = new Keyring(keys.map((key) => parseKey(key)))
    this.cipher = isMixed
      ? new MixedModeDatagramCipher(keyring, runtime, cluster, true)
      : new DatagramCipher(keyring, runtime, cluster)
  }

  /**
   * Returns the ack for a datagram, or undefined if the datagram is not a ping for this member.
   * `selectUpdate` chooses a membership update to piggyback on the ack. It receives the incarnation
   * at which the sender suspects the member, or -1 if there is no suspicion. The response to a
   * block query contains `blockedMs`.
   */
  respondTo(
    datagram: Uint8Array,
    selectUpdate: (suspectedIncarnation: number) => Uint8Array | undefined = () => undefined,
    blockedMs: number = 1,
  ): Uint8Array | undefined {
    const { reader, writer, member } = this
    const bytes = this.decode(datagram)
    if (bytes === undefined) return undefined
    const label = labelOf(member.cluster)
    const query = decodeBlockMessage(label, bytes)
    if (query?.blockedMs === 0)
      return this.encode(encodeBlockMessage(label, { ...query, blockedMs }))
    if (!reader.read(bytes, bytes.length)) return undefined
    const { targetOffset: at, targetLength } = reader
    const target = Buffer.from(bytes.subarray(at, at + targetLength)).toString()
    const isForUs = reader.kind === PACKET.ping && reader.label === member.label
    if (!isForUs || target !== member.id) return undefined
    writer.begin({ label: member.label, from: member.id, mtuBytes: 1_400 }, 0, 0)
    writer.ack(reader.sequence)
    const update = selectUpdate(this.findSuspicion(bytes))
    if (update !== undefined) writer.add(update)
    return this.encode(writer.bytes.subarray(0, writer.length))
  }

  /**
   * Searches the packet that was just parsed for an update that reports this member as not alive.
   * Returns the incarnation in that update, or -1 if there is no such update.
   */
  private findSuspicion(bytes: Uint8Array): number {
    const { updates, updateCount } = this.reader
    const own = updates.slice(0, updateCount).find(({ idOffset, idLength, word }) => {
      const id = Buffer.from(bytes.subarray(idOffset, idOffset + idLength)).toString()
      return id === this.member.id && stateOf(word) !== ALIVE
    })
    return own === undefined ? -1 : incarnationOf(own.word)
  }

  private decode(datagram: Uint8Array): Uint8Array | undefined {
    if (this.cipher === undefined) return withoutChecksum(datagram)
    const opened = this.cipher.decryptFrom(ANY_PEER, datagram)
    return typeof opened === 'string' ? undefined : opened
  }

  private encode(packet: Uint8Array): Uint8Array {
    return this.cipher?.encryptFor(ANY_PEER, packet) ?? withChecksum(packet)
  }
}
