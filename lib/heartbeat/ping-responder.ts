import { ALIVE, incarnationOf, PACKET, PacketReader, PacketWriter, stateOf } from '../core/index.js'
import { Datagrams, keyOf, Keyring, MixedDatagrams, type SealWorld } from '../encryption/index.js'
import { withChecksum, withoutChecksum } from '../transport/index.js'
import type { Introduction } from './thread-messages.js'

/** The answer goes where the ping came from, so one name stands for every peer. */
const ASKER = ''

/** Answers pings as the member itself would. */
export class Answerer {
  private readonly member: Introduction
  private readonly reader = new PacketReader()
  private readonly writer = new PacketWriter(1_400)
  private readonly datagrams: Datagrams | undefined

  constructor({ world }: { readonly world: SealWorld }, member: Introduction) {
    this.member = member
    const { keys, cluster, isMixed } = member
    if (keys.length === 0) return
    const keyring = new Keyring(keys.map((key) => keyOf(key)))
    this.datagrams = isMixed
      ? new MixedDatagrams({ keyring, world }, { cluster, checksums: true })
      : new Datagrams({ keyring, world }, { cluster })
  }

  /**
   * The answer to a datagram; undefined: it is not a ping for this member. `news`: what to say of the member,
   * given the incarnation under which the sender accuses it, or −1.
   */
  answerTo(
    datagram: Uint8Array,
    news: (accused: number) => Uint8Array | undefined = () => undefined,
  ): Uint8Array | undefined {
    const { reader, writer, member } = this
    const bytes = this.open(datagram)
    if (bytes === undefined || !reader.read(bytes, bytes.length)) return undefined
    const { targetOffset: at, targetLength } = reader
    const target = Buffer.from(bytes.subarray(at, at + targetLength)).toString()
    const isForUs = reader.kind === PACKET.ping && reader.label === member.label
    if (!isForUs || target !== member.id) return undefined
    writer.begin({ label: member.label, from: member.id, mtuBytes: 1_400 }, 0, 0)
    writer.ack(reader.sequence)
    const update = news(this.accusedIn(bytes))
    if (update !== undefined) writer.add(update)
    return this.closed(writer.bytes.subarray(0, writer.length))
  }

  /** The incarnation under which the packet that was read accuses the member; −1: it does not. */
  private accusedIn(bytes: Uint8Array): number {
    const { updates, updateCount } = this.reader
    const own = updates.slice(0, updateCount).find(({ idOffset, idLength, word }) => {
      const id = Buffer.from(bytes.subarray(idOffset, idOffset + idLength)).toString()
      return id === this.member.id && stateOf(word) !== ALIVE
    })
    return own === undefined ? -1 : incarnationOf(own.word)
  }

  private open(datagram: Uint8Array): Uint8Array | undefined {
    if (this.datagrams === undefined) return withoutChecksum(datagram)
    const opened = this.datagrams.openFrom(ASKER, datagram)
    return typeof opened === 'string' ? undefined : opened
  }

  private closed(packet: Uint8Array): Uint8Array {
    return this.datagrams?.sealFor(ASKER, packet) ?? withChecksum(packet)
  }
}
