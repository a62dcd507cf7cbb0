import type { Stream } from '../../network/transport/index.js'
import type { PeerTimeouts } from '../driver/peer-timeouts.js'
import type { MemberRoster } from '../members/member-roster.js'

/** Tells a channel whether its peer is silent because the peer's event loop is blocked. */
export interface PeerSilence {
  /** See `PeerTimeouts.receive`. */
  receive(stream: Stream, timeoutMs: number): Promise<Uint8Array | undefined>
  /** Returns whether the channel should keep waiting. See `PeerTimeouts.isBlocked`. */
  excusesChannel(silentMs: number): boolean
  /**
   * Returns whether links should keep waiting. Links end once a blocked peer has given up its slots,
   * so that their calls move to the new owners.
   */
  excusesLinks(silentMs: number): boolean
}

export const NEVER_BLOCKED: PeerSilence = {
  receive: (stream, timeoutMs) => stream.receive(timeoutMs),
  excusesChannel: () => false,
  excusesLinks: () => false,
}

export function silenceOf(
  id: string,
  timeouts: PeerTimeouts,
  roster: Pick<MemberRoster, 'endpointOf' | 'get' | 'hostsNothing'>,
): PeerSilence {
  const isBlocked = (ms: number): boolean => timeouts.isBlocked(roster.endpointOf(id), ms)
  const hasGivenUpSlots = (): boolean => {
    const rings = roster.get(id)?.rings ?? []
    // A blocked member whose ring list is too long for its metadata announces no rings instead.
    return rings.length === 0 ? !roster.hostsNothing(id) : rings.some(({ hanging }) => hanging)
  }
  return {
    receive: (stream, ms) => timeouts.receive(stream, ms, () => [roster.endpointOf(id)]),
    excusesChannel: isBlocked,
    excusesLinks: (ms) => isBlocked(ms) && !hasGivenUpSlots(),
  }
}
