/**
 * Options that switch single mechanisms of the protocol, to measure what each is good for. In production
 * leave them as they are. Times in milliseconds. Part of `OPTIONS`.
 */
export const EXPERIMENTS = {
  /**
   * Time-out of an answer through relays or over a stream; after that the member is suspected. Range
   * 1…60,000; `probeTimeoutMs + relayBudgetMs` must be less than `periodMs`. Raising it: slower detection,
   * fewer false suspicions when packets are lost.
   * @default 100 (`lan`): with `probeTimeoutMs` half a period, so that the first suspicion comes after
   *   1.5 periods on average (`gyre sim run swim-2002-latency`)
   * @category For experiments
   */
  relayBudgetMs: {
    range: [1, 60_000],
    whole: false,
    defaults: {
      lan: 100,
      wan: 900,
      'memberlist-lan': 499,
      'swim-2002': 1_499,
      'lifeguard-2018': 499,
    },
  },
  /**
   * How many relays are asked to ping a member that has not answered our own ping: k of SWIM §3.1.
   * Range 0…16. Over datagrams alone, a probe wrongly suspects a healthy member with a probability of
   * (1−q²)(1−q⁴)^k, where q = 1 − loss.
   * @default 3
   * @category For experiments
   */
  relays: { range: [0, 16], whole: true, defaults: { lan: 3, 'swim-2002': 1 } },
  /**
   * Whether the time-out of direct pings adapts to the measured round trips: three times the longest
   * recent one, but at least a third of `probeTimeoutMs` and at most all of it.
   * @default true
   * @category For experiments
   */
  adaptiveTimeout: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * The order in which members are probed. `pairs`: among four members and more, while nobody is suspected,
   * two meet in each period, each time others, and one of them pings. If its ping does not come in time, the
   * other one pings. This halves the datagrams of an idle cluster if the clocks of its hosts differ by less
   * than `gossipIntervalMs`; else it costs nothing. `round-robin`: each member pings one in each period, all
   * of them in turn, in a new random order each pass. `random`: a random member each time, as in the first
   * half of the SWIM paper.
   * @default 'pairs'
   * @category For experiments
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
   * Whether a member that does not answer a direct ping is also pinged over a stream, at the same time
   * as through the relays.
   * @default true
   * @category For experiments
   */
  streamPing: { choices: [true, false], defaults: { lan: true, 'swim-2002': false } },
  /**
   * Whether a relay confirms the accusation of a member that did not answer the relay's ping either.
   * All confirmations then arrive about a gossip interval after the accusation, instead of some
   * periods later.
   * @default true
   * @category For experiments
   */
  relaysConfirm: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * Number of other members to which this one keeps a stream open: when such a process is killed, its stream
   * ends at once. Each member is watched by the same number of others. Range 0…8; 0: no member is
   * watched, and `evidenceMult` has no effect.
   * @default 3
   * @category For experiments
   */
  watches: {
    range: [0, 8],
    whole: true,
    defaults: { lan: 3, 'memberlist-lan': 0, 'swim-2002': 0, 'lifeguard-2018': 0 },
  },
  /**
   * The highest value of local health (Lifeguard §IV.A), which counts signs that this process itself
   * is slow. The period and the time-outs are multiplied by local health + 1. Range 0…8; 0: this
   * process never assumes that it is slow.
   * @default 8
   * @category For experiments
   */
  healthMax: { range: [0, 8], whole: true, defaults: { lan: 8, 'swim-2002': 0 } },
  /**
   * Local health from which on a member whose ticks or event loop are late marks its own record as
   * `degraded`. It removes the mark once its health is back to 1, or once it has not been late for 20
   * periods. A mark that returns within 240 periods is kept for at least 240 periods. Range 0…8; 0: never.
   * @default 4
   * @category For experiments
   */
  degradedHealth: {
    range: [0, 8],
    whole: true,
    defaults: { lan: 4, 'memberlist-lan': 0, 'swim-2002': 0, 'lifeguard-2018': 0 },
  },
  /**
   * Maximum duration of a suspicion, as a multiple of the minimum: how long it lasts if no other
   * member confirms it. Range 1…100. With fewer than `confirmations` + 2 live members, suspicions
   * always last the minimum.
   * @default 6
   * @category For experiments
   */
  suspicionMaxMult: { range: [1, 100], whole: false, defaults: { lan: 6, 'swim-2002': 1 } },
  /**
   * How many independent confirmations shorten a suspicion to its minimum duration: K of Lifeguard
   * §IV.B. Range 0…8.
   * @default 3
   * @category For experiments
   */
  confirmations: {
    range: [0, 8],
    whole: true,
    defaults: { lan: 3, 'memberlist-lan': 2, 'swim-2002': 0 },
  },
  /**
   * Minimum duration of a suspicion, in gossip intervals, once there is evidence that the process is gone: at
   * least three members (in smaller clusters all others) get no answer, the target's host refuses their
   * streams, and one of them had an open stream to the target that has ended. Among two members: three times
   * as long. Range 0…100; 0: such evidence is ignored. Raising it: a killed process is declared faulty later,
   * and a live one behind a broken middlebox has more time to refute.
   * @default 2
   * @category For experiments
   */
  evidenceMult: {
    range: [0, 100],
    whole: false,
    defaults: { lan: 2, 'memberlist-lan': 0, 'swim-2002': 0, 'lifeguard-2018': 0 },
  },
  /**
   * Minimum duration of a suspicion, in periods, once the target's whole host seems to be gone: at
   * least three members (in smaller clusters all others, but never a single one) get no answer, and
   * for every accuser the host neither accepted nor refused a stream. A process that is merely blocked is
   * not affected, since its host still accepts streams: for it `suspicionMult` applies. Range 0…100;
   * 0: the host is not taken into account. Raising it: a dead host is declared faulty later, and one
   * that is paused or cut off for a moment has more time to come back.
   * @default 4.5 (`lan`)
   * @category For experiments
   */
  unheardMult: {
    range: [0, 100],
    whole: false,
    defaults: {
      lan: 4.5,
      local: 3,
      wan: 5,
      'memberlist-lan': 0,
      'swim-2002': 0,
      'lifeguard-2018': 0,
    },
  },
  /**
   * Whether a member that keeps being declared faulty and coming back is suspected for longer. When it
   * has come back twice within ten minutes, the minimum duration of its suspicions is 4 times as long,
   * and 8 times after the next return, until it has not been suspected for ten minutes. This keeps a
   * bad link from changing the view again and again.
   * @default true
   * @category For experiments
   */
  flapDamping: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * Whether members tell a suspect what they have heard of it, and it answers each of them; and whether a
   * member that others have declared faulty is asked first, if it is not known as a suspect here: it has
   * a direct probe, the relays' budget and three gossip intervals to refute. So when a partition heals,
   * members that never lost touch do not take over what the other side believed of them. `false`: such a
   * verdict is believed at once, and only accusers tell a suspect.
   * Also, a suspect is told once more, one round trip before its suspicion ends.
   * @default true
   * @category For experiments
   */
  challenge: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * Whether each packet to a suspected member starts with that suspicion, so that the member can
   * refute it at once (Lifeguard §IV.C).
   * @default true
   * @category For experiments
   */
  buddy: { choices: [true, false], defaults: { lan: true, 'swim-2002': false } },
  /**
   * How many members each round of gossip goes to. Range 0…16; 0: rumours only travel with pings and
   * their answers. Raising it: rumours spread faster, in ⌈log(n) / log(fanout + 1)⌉ hops, but cost
   * more traffic.
   * @default 3
   * @category For experiments
   */
  fanout: { range: [0, 16], whole: true, defaults: { lan: 3, wan: 4, 'swim-2002': 0 } },
  /**
   * Time between two rounds of gossip while there are rumours to send. Range 1…60,000.
   * @default 100 (`lan`)
   * @category For experiments
   */
  gossipIntervalMs: {
    range: [1, 60_000],
    whole: false,
    defaults: { lan: 100, local: 50, wan: 300, 'memberlist-lan': 200, 'lifeguard-2018': 200 },
  },
  /**
   * Whether a new rumour is sent to `fanout` members as soon as it is heard, instead of at the next
   * round. After four such rounds in a row, further ones are half a gossip interval apart.
   * @default true
   * @category For experiments
   */
  forward: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * How many times a member sends a rumour before it drops it. `ln`: ⌈min(3·ln(n+1), ln(n+1) + 10)⌉,
   * and up to twice that when its own probes measure packet loss. `swim`: ⌈3·ln(n+1)⌉, as in SWIM
   * §4.1. `memberlist`: 4·⌈log10(n+1)⌉, as in that library, which misses a member now and then. If the
   * members send a rumour m times each on average, a fraction e⁻ᵐ of them never hears it (Demers et
   * al., PODC 1987, §1.4). So with `ln` the chance that any member misses a rumour is below e⁻¹⁰ in
   * clusters of 148 members and more, and below 1/n² in smaller ones.
   * @default 'ln'
   * @category For experiments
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
   * Choice of the members that a round of gossip goes to. `round-robin`: the next ones in a random order that
   * each member keeps for itself, so that it does not send a rumour to the same member twice before all
   * others have had it ("quasirandom rumor spreading", Doerr et al., SODA 2008). `random`: random
   * members each time, as in memberlist.
   * @default 'round-robin'
   * @category For experiments
   */
  gossipOrder: {
    choices: ['round-robin', 'random'],
    defaults: { lan: 'round-robin', 'memberlist-lan': 'random', 'lifeguard-2018': 'random' },
  },
  /**
   * Whether two members whose views stay different compare and repair them with a sync. Without it, a
   * member that missed a rumour is never corrected.
   * @default true
   * @category For experiments
   */
  sync: { choices: [true, false], defaults: { lan: true, 'swim-2002': false } },
  /**
   * Maximum number of faulty and left members that are remembered; the oldest are forgotten first.
   * Range 1…1,048,576.
   * @default 65,536
   * @category For experiments
   */
  tombstonesMax: { range: [1, 1_048_576], whole: true, defaults: { lan: 65_536 } },
} as const
