/**
 * Options that tune or disable individual protocol mechanisms, so that the simulator's scenarios can
 * measure their effect. `joinCluster` rejects these options. Times are in milliseconds.
 */
export const EXPERIMENTS = {
  /**
   * Number of members that are asked to ping a member indirectly after a direct ping times out (k
   * in SWIM §3.1). Range 0…16. Without TCP pings, a probe wrongly suspects a healthy member with
   * probability (1−q²)(1−q⁴)^k, where q is the fraction of packets that arrive.
   * @default 3
   */
  relays: { range: [0, 16], whole: true, defaults: { lan: 3, 'swim-2002': 1 } },
  /**
   * Whether timeouts adapt to measured round-trip times. On a fast network, the timeout for direct
   * pings falls to as little as a third of `probeTimeoutMs`. For a distant member, the timeouts of
   * `probeTimeoutMs`, `relayBudgetMs`, `suspicionMult`, `evidenceMult` and `unheardMult` grow with
   * the round-trip time, except for the options that you set explicitly.
   * @default true
   */
  adaptiveTimeout: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * How the next member to probe is chosen. With `pairs`, members are paired up differently in each
   * period and one ping tests both partners. If the expected ping does not arrive, the other
   * partner sends its own. Pairing applies when there are at least four members and none is
   * suspected. It halves the traffic of an idle cluster if the hosts' clocks differ by less than
   * `gossipIntervalMs`, and does no harm otherwise. With `round-robin`, each member pings all
   * others in turn, and shuffles the order after each pass. With `random`, each target is chosen at
   * random, as in the basic SWIM protocol.
   * @default 'pairs'
   */
  probeOrder: {
    choices: ['pairs', 'round-robin', 'random'],
    defaults: {
      lan: 'pairs',
      'memberlist-lan': 'round-robin',
      'swim-2002': 'random',
      'lifeguard-2018': 'round-robin',
    },
  },
  /**
   * Whether to ping a member over TCP, in parallel with the indirect pings, after a direct ping
   * times out.
   * @default true
   */
  streamPing: { choices: [true, false], defaults: { lan: true, 'swim-2002': false } },
  /**
   * Whether a member that was asked for an indirect ping confirms the suspicion if its own ping
   * also fails. Confirmations then arrive within about one gossip interval, rather than several
   * periods later.
   * @default true
   */
  relaysConfirm: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * Number of members to which each member keeps an idle TCP connection. The connection closes as
   * soon as the watched process is killed, which reveals the crash immediately. Range 0…8. A value
   * of 0 disables these connections, in which case `evidenceMult` has no effect.
   * @default 3
   */
  watches: {
    range: [0, 8],
    whole: true,
    defaults: { lan: 3, 'memberlist-lan': 0, 'swim-2002': 0, 'lifeguard-2018': 0 },
  },
  /**
   * Upper limit of the local health score (Lifeguard §IV.A), which rises when this process appears
   * to be slow. The probe period and timeouts are multiplied by the score plus one. Range 0…8. A
   * value of 0 disables this adjustment.
   * @default 8
   */
  healthMax: { range: [0, 8], whole: true, defaults: { lan: 8, 'swim-2002': 0 } },
  /**
   * The local health score at which a member with a lagging event loop marks itself as `degraded`.
   * The mark is removed when the score falls to 1, or after 20 periods without lag. If the mark is
   * set again within 240 periods, it stays for at least 240 periods. Range 0…8. A value of 0
   * disables the mark.
   * @default 4
   */
  degradedHealth: {
    range: [0, 8],
    whole: true,
    defaults: { lan: 4, 'memberlist-lan': 0, 'swim-2002': 0, 'lifeguard-2018': 0 },
  },
  /**
   * Maximum suspicion timeout, as a multiple of the minimum. The maximum applies when no other
   * member confirms the suspicion. Range 1…100. Clusters with fewer than `confirmations` + 2 live
   * members always use the minimum.
   * @default 6
   */
  suspicionMaxMult: { range: [1, 100], whole: false, defaults: { lan: 6, 'swim-2002': 1 } },
  /**
   * Number of independent confirmations that reduce the suspicion timeout to its minimum (K in
   * Lifeguard §IV.B). Range 0…8.
   * @default 3
   */
  confirmations: {
    range: [0, 8],
    whole: true,
    defaults: { lan: 3, 'memberlist-lan': 2, 'swim-2002': 0 },
  },
  /**
   * Whether members give a suspect additional chances to refute the suspicion. If enabled, members
   * that learn of a suspicion notify the suspect directly, and notify it again one round trip
   * before the suspicion expires. A report that a member is faulty is also treated as a short
   * suspicion, unless the member was already suspected locally. The member then has
   * `probeTimeoutMs + relayBudgetMs` plus three gossip intervals to refute the report. When a partition heals, this
   * prevents outdated reports from the other side from marking healthy members as faulty. If
   * disabled, such reports are accepted immediately, and only accusers notify a suspect.
   * @default true
   */
  challenge: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * Whether every packet to a suspected member includes the suspicion, so that the member can
   * refute it immediately (the buddy system of Lifeguard §IV.C).
   * @default true
   */
  buddy: { choices: [true, false], defaults: { lan: true, 'swim-2002': false } },
  /**
   * Number of members that receive each round of gossip. Range 0…16. With 0, updates are only
   * piggybacked on pings and acks. An update reaches the cluster in about ⌈log(n) / log(fanout +
   * 1)⌉ hops, so a higher value spreads it faster at the cost of more traffic.
   * @default 3
   */
  fanout: { range: [0, 16], whole: true, defaults: { lan: 3, wan: 4, 'swim-2002': 0 } },
  /**
   * Whether a new update is forwarded to `fanout` members immediately, instead of waiting for the
   * next gossip round. After a burst of four immediate rounds, further rounds are spaced half a
   * gossip interval apart. In a cluster of 16 to 512 members, this option also lets a member send
   * its own join directly to all members.
   * @default true
   */
  forward: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * The formula for how many times each member retransmits an update in a cluster of n members.
   * `ln` uses ⌈min(3·ln(n+1), ln(n+1) + 10)⌉, and up to twice as many when probes detect packet
   * loss. `swim` uses ⌈3·ln(n+1)⌉, as in SWIM §4.1. `memberlist` uses 4·⌈log10(n+1)⌉, as that
   * library does, and occasionally misses a member. With m transmissions per member, a fraction e⁻ᵐ
   * of the members misses the update (Demers et al., PODC 1987, §1.4). With `ln`, the probability
   * that any member misses it is therefore below e⁻¹⁰ in clusters of 148 or more members, and below
   * 1/n² in smaller clusters.
   * @default 'ln'
   */
  rumourBudget: {
    choices: ['ln', 'swim', 'memberlist'],
    defaults: {
      lan: 'ln',
      'memberlist-lan': 'memberlist',
      'swim-2002': 'swim',
      'lifeguard-2018': 'memberlist',
    },
  },
  /**
   * How the recipients of a gossip round are chosen. With `round-robin`, each member cycles through
   * its own random ordering of the cluster, so it sends to every peer once before repeating any
   * ("quasirandom rumor spreading", Doerr et al., SODA 2008). With `random`, the recipients are
   * drawn at random for each round, as in memberlist.
   * @default 'round-robin'
   */
  gossipOrder: {
    choices: ['round-robin', 'random'],
    defaults: { lan: 'round-robin', 'memberlist-lan': 'random', 'lifeguard-2018': 'random' },
  },
  /**
   * Whether two members run an anti-entropy sync when their membership lists keep differing. If
   * disabled, a member that misses an update is never corrected.
   * @default true
   */
  sync: { choices: [true, false], defaults: { lan: true, 'swim-2002': false } },
  /**
   * Maximum number of failed or departed members to remember. The oldest are forgotten first. Range
   * 1…1,048,576.
   * @default 65,536
   */
  tombstonesMax: { range: [1, 1_048_576], whole: true, defaults: { lan: 65_536 } },
} as const
