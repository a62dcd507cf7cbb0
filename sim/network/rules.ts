import { fmix32 } from '../../lib/base/hash.js'
import { latencyUs, type Latency } from './latency.js'
import { DROP, PASS, REJECT, type Packet, type Rule, type Verdict } from './packet.js'

/**
 * Restricts a rule to packets with the given source and target nodes. An omitted list matches every
 * node.
 */
export interface Direction {
  readonly from?: readonly number[]
  readonly to?: readonly number[]
}

/**
 * Derives the `purpose` argument of `draw` from the kind of rule. Rules of the same kind use
 * different salts, so their random numbers are independent.
 */
function purpose(kind: string, salt: number): number {
  let hash = salt
  for (let i = 0; i < kind.length; i++) hash = fmix32(hash ^ (kind.charCodeAt(i) + 31 * i))
  return hash
}

function matcher(direction: Direction): (packet: Pick<Packet, 'source' | 'target'>) => boolean {
  const from = direction.from === undefined ? undefined : new Set(direction.from)
  const to = direction.to === undefined ? undefined : new Set(direction.to)
  return ({ source, target }) => (from?.has(source) ?? true) && (to?.has(target) ?? true)
}

/** Drops each packet independently with the probability `rate`. */
export function lose(rate: number, direction: Direction = {}, salt = 0): Rule {
  const [matches, of] = [matcher(direction), purpose('lose', salt)]
  return { judge: (packet) => (matches(packet) && packet.draw(of) < rate ? DROP : PASS) }
}

/** Drops all packets in the given direction. */
export function cut(direction: Direction): Rule {
  const matches = matcher(direction)
  return {
    judge: (packet) => (matches(packet) ? DROP : PASS),
    cuts: (source, target) => matches({ source, target }),
  }
}

/**
 * Selects the links that a firewall filters. With `ways: 'both'`, the reverse direction is filtered
 * too.
 */
export interface Links extends Direction {
  readonly ways: 'one' | 'both'
}

/**
 * Creates a firewall rule that applies `verdict` to every packet on the given links. The `bars`
 * callback decides whether the firewall prevents a TCP connection. Its arguments indicate whether
 * the client-to-server path (`there`) and the return path (`back`) are filtered.
 */
function firewall(
  links: Links,
  verdict: (packet: Packet) => Verdict,
  bars: (there: boolean, back: boolean) => boolean,
): Rule {
  const matches = matcher(links)
  const isOn = (source: number, target: number): boolean => {
    const isBack = links.ways === 'both' && matches({ source: target, target: source })
    return isBack || matches({ source, target })
  }
  return {
    judge: (packet) => (isOn(packet.source, packet.target) ? verdict(packet) : PASS),
    cuts: (source, target) => (isOn(source, target) ? undefined : false),
    bars: (source, target) => bars(isOn(source, target), isOn(target, source)),
  }
}

/** Drops all UDP datagrams and passes TCP segments. */
export function blockUdp(links: Links): Rule {
  return firewall(
    links,
    ({ stream }) => (stream ? PASS : DROP),
    () => false,
  )
}

/**
 * Blocks TCP and passes UDP datagrams. If `open` is `lost`, every TCP segment is dropped. If `open`
 * is `stay`, only connection attempts are dropped, so existing connections and connections opened
 * in the opposite direction keep working.
 */
export function blockTcp(links: Links, open: 'lost' | 'stay'): Rule {
  return firewall(
    links,
    ({ stream, opens }) => (stream && (opens || open === 'lost') ? DROP : PASS),
    (there, back) => there || (back && open === 'lost'),
  )
}

/**
 * Creates a rejecting firewall, which drops UDP datagrams and answers every TCP segment with a
 * reset.
 */
export function reject(links: Links): Rule {
  return firewall(
    links,
    () => REJECT,
    (there, back) => there || back,
  )
}

/**
 * Drops packets in bursts (the Gilbert model, 1960). Each source alternates between a good and a
 * bad state. On average, the good state ends `perSecond` times per second, and the bad state lasts
 * `burstMs`. In the bad state, packets are dropped with the probability `rate`.
 */
export function loseInBursts(
  options: { readonly perSecond: number; readonly burstMs: number; readonly rate: number },
  direction: Direction = {},
  salt = 0,
): Rule {
  const [matches, of] = [matcher(direction), purpose('burst', salt)]
  /** For each source node, whether it is in the bad state and when its current state ends. */
  const states = new Map<number, { until: number; bad: boolean }>()
  const spanUs = (packet: Packet, bad: boolean): number => {
    const meanUs = bad ? options.burstMs * 1_000 : 1e6 / options.perSecond
    return -meanUs * Math.log(1 - packet.draw(of + 1))
  }
  return {
    judge(packet) {
      if (!matches(packet)) return PASS
      const state = states.getOrInsertComputed(packet.source, () => ({ until: 0, bad: true }))
      if (packet.time >= state.until) {
        state.bad = !state.bad
        state.until = packet.time + spanUs(packet, state.bad)
      }
      return state.bad && packet.draw(of) < options.rate ? DROP : PASS
    },
  }
}

/** Adds extra latency on top of the link's own latency. */
export function slowDown(latency: Latency, direction: Direction = {}, salt = 0): Rule {
  const [matches, of] = [matcher(direction), purpose('delay', salt)]
  return {
    judge(packet) {
      if (matches(packet))
        packet.delayUs += latencyUs(latency, packet.draw(of), packet.draw(of + 1))
      return PASS
    },
  }
}

/**
 * Duplicates each datagram with the probability `rate`. The duplicate arrives up to `spreadMs`
 * later.
 */
export function duplicate(
  rate: number,
  spreadMs: number,
  direction: Direction = {},
  salt = 0,
): Rule {
  const [matches, of] = [matcher(direction), purpose('duplicate', salt)]
  return {
    judge(packet) {
      if (!packet.stream && matches(packet) && packet.draw(of) < rate) {
        packet.copies.push(Math.floor(packet.draw(of + 1) * spreadMs * 1_000))
      }
      return PASS
    },
  }
}

/**
 * With probability `rate`, delays a datagram by up to `spreadMs`, so that later datagrams overtake
 * it.
 */
export function reorder(rate: number, spreadMs: number, direction: Direction = {}, salt = 0): Rule {
  const [matches, of] = [matcher(direction), purpose('reorder', salt)]
  return {
    judge(packet) {
      if (!packet.stream && matches(packet) && packet.draw(of) < rate) {
        packet.delayUs += Math.floor(packet.draw(of + 1) * spreadMs * 1_000)
        packet.held = true
      }
      return PASS
    },
  }
}

/**
 * With probability `rate`, flips one bit in a datagram. If `checked` is true, the UDP checksum
 * detects the error and the datagram is dropped. Otherwise, the corrupted datagram is delivered, as
 * a forged one would be.
 */
export function corrupt(rate: number, checked: boolean, direction: Direction = {}, salt = 0): Rule {
  const [matches, of] = [matcher(direction), purpose('corrupt', salt)]
  return {
    judge(packet) {
      if (!packet.stream && matches(packet) && packet.draw(of) < rate) {
        const bit = Math.floor(packet.draw(of + 1) * packet.length * 8)
        packet.bytes[bit >> 3] ^= 1 << (bit & 7)
        packet.altered = true
        if (checked) return DROP
      }
      return PASS
    },
  }
}

/** With probability `rate`, truncates a datagram to a random length. */
export function truncate(rate: number, direction: Direction = {}, salt = 0): Rule {
  const [matches, of] = [matcher(direction), purpose('truncate', salt)]
  return {
    judge(packet) {
      if (!packet.stream && matches(packet) && packet.draw(of) < rate) {
        packet.length = Math.floor(packet.draw(of + 1) * packet.length)
        packet.altered = true
      }
      return PASS
    },
  }
}

/** With probability `rate`, delivers a datagram a second time, up to `ageMs` later. */
export function replayOld(rate: number, ageMs: number, direction: Direction = {}, salt = 0): Rule {
  return duplicate(rate, ageMs, direction, salt ^ 0x6f6c64)
}

/**
 * Limits each node's outgoing bandwidth to `bytesPerSecond`. Excess packets are queued, and are
 * dropped once the queue holds `queueBytes`. Datagrams larger than `mtuBytes` are dropped.
 */
export function limit(
  options: {
    readonly bytesPerSecond: number
    readonly queueBytes: number
    readonly mtuBytes?: number
  },
  direction: Direction = {},
): Rule {
  const matches = matcher(direction)
  const { bytesPerSecond, queueBytes, mtuBytes = Infinity } = options
  /** For each node, the virtual time at which its send queue will be empty. */
  const freeAt = new Map<number, number>()
  return {
    judge(packet) {
      if (!matches(packet)) return PASS
      if (!packet.stream && packet.length > mtuBytes) return DROP
      const start = Math.max(packet.time, freeAt.get(packet.source) ?? 0)
      const waitUs = start - packet.time
      if ((waitUs / 1e6) * bytesPerSecond + packet.length > queueBytes) return DROP
      const takesUs = (packet.length / bytesPerSecond) * 1e6
      freeAt.set(packet.source, start + takesUs)
      packet.delayUs += Math.round(waitUs + takesUs)
      return PASS
    },
  }
}

/** The extra delay of a `late` datagram, which is longer than any probe timeout. */
const LATE_US = 2_000_000

/** Drops, duplicates or delays only the nth datagram that is sent after the rule is added. */
export function single(nth: number, how: 'lost' | 'doubled' | 'late'): Rule {
  let sent = 0
  return {
    judge(packet) {
      if (packet.stream || ++sent !== nth) return PASS
      if (how === 'lost') return DROP
      if (how === 'doubled') packet.copies.push(1_000)
      else packet.delayUs += LATE_US
      return PASS
    },
  }
}

/**
 * Delays all packets to and from the given nodes until the virtual time `until`, in microseconds.
 */
export function hold(nodes: readonly number[], until: number): Rule {
  const held = new Set(nodes)
  return {
    judge(packet) {
      const { source, target, time } = packet
      if (held.has(source) || held.has(target)) packet.delayUs += Math.max(0, until - time)
      return PASS
    },
  }
}
