/** The protocol options that operators may need to tune. Times are in milliseconds. */
export const OPERATION = {
  /**
   * Length of a probe period, in milliseconds. Each member is probed once per period, so a dead
   * member is first pinged after about half a period, regardless of the cluster size. Range
   * 10…60,000. A higher value slows failure detection but reduces traffic. Each member sends one
   * datagram per period, or two while any member is suspected.
   * @default 500 (`lan`)
   */
  periodMs: {
    range: [10, 60_000],
    whole: false,
    defaults: {
      lan: 500,
      local: 200,
      wan: 2_000,
      'memberlist-lan': 1_000,
      'swim-2002': 2_000,
      'lifeguard-2018': 1_000,
    },
  },
  /**
   * How long to wait for the ack to a direct ping before asking other members to ping the target
   * indirectly, in milliseconds. Range 1…60,000. A higher value slows failure detection but causes
   * fewer unnecessary indirect pings. Unless you set this option, the timeout grows with the
   * round-trip time of a distant member.
   * @default 150 (`lan`)
   */
  probeTimeoutMs: {
    range: [1, 60_000],
    whole: false,
    defaults: {
      lan: 150,
      local: 80,
      wan: 1_000,
      'memberlist-lan': 500,
      'swim-2002': 500,
      'lifeguard-2018': 500,
    },
  },
  /**
   * How long to wait for an indirect ping or a TCP ping before suspecting the member, in
   * milliseconds. Range 1…60,000. `probeTimeoutMs + relayBudgetMs` must be less than `periodMs`. A
   * higher value slows failure detection, but causes fewer false suspicions when packets are lost.
   * Unless you set this option, the wait grows with the round-trip time of a distant member.
   * @default 100 (`lan`). Together with `probeTimeoutMs` this is half a period, so a failed member
   * is first suspected after 1.5 periods on average.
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
   * Multiplier for the minimum suspicion timeout, which is suspicionMult · max(1, log10 n) ·
   * periodMs for n live members. Only `evidenceMult` and `unheardMult` can shorten the timeout
   * further. Range 0…100. With 0, an unresponsive member is declared faulty immediately. A higher
   * value slows failure detection but gives a slow member more time to refute the suspicion.
   * @default 4 (`lan`)
   */
  suspicionMult: {
    range: [0, 100],
    whole: false,
    defaults: { lan: 4, local: 3, wan: 5, 'lifeguard-2018': 5 },
  },
  /**
   * Suspicion timeout, in gossip intervals, when there is evidence that the process has exited. It
   * applies once three members (or all others, in a smaller cluster) have received no ack and had
   * their TCP connections refused. One of them must also have seen an open connection close. In a
   * two-member cluster, the timeout is three times as long. Range 0…100. With 0, such evidence is
   * ignored. A higher value slows the detection of killed processes, but gives a live member behind
   * a faulty firewall or proxy more time to refute the suspicion.
   * @default 2
   */
  evidenceMult: {
    range: [0, 100],
    whole: false,
    defaults: { lan: 2, 'memberlist-lan': 0, 'swim-2002': 0, 'lifeguard-2018': 0 },
  },
  /**
   * Suspicion timeout, in periods, when the member's whole host appears to be down. It applies once
   * three members have received no ack, provided that the host has not responded to any accuser's
   * TCP connection attempt. In a smaller cluster, all other members must agree, and there must be
   * at least two of them. If a process is merely blocked, its host still accepts connections, so
   * `suspicionMult` applies instead. Range 0…100. A value of 0 disables this timeout. A higher
   * value slows the detection of dead hosts, but gives a briefly paused or partitioned host more
   * time to recover.
   * @default 4.5 (`lan`)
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
   * Whether to lengthen the suspicion timeout of a member that is repeatedly declared faulty and
   * then returns. After its second return within ten minutes, the minimum timeout is 4 times as
   * long, and after the third it is 8 times as long. The timeout returns to normal after ten
   * minutes without suspicion. This prevents an unreliable link from changing the membership over
   * and over. The option also makes a member give up its slots while its healthy peers keep failing
   * to reach it.
   * @default true
   */
  flapDamping: {
    choices: [true, false],
    defaults: { lan: true, 'memberlist-lan': false, 'swim-2002': false, 'lifeguard-2018': false },
  },
  /**
   * Interval between gossip rounds while there are updates to send, in milliseconds. Range
   * 1…60,000.
   * @default 100 (`lan`)
   */
  gossipIntervalMs: {
    range: [1, 60_000],
    whole: false,
    defaults: { lan: 100, local: 50, wan: 300, 'memberlist-lan': 200, 'lifeguard-2018': 200 },
  },
  /**
   * Interval between attempts to reconnect to a faulty member, in milliseconds. A member that has
   * lost contact with most of the cluster retries four times as often. Range 10…3,600,000. With a
   * higher value, partitions take longer to heal.
   * @default 10,000 (`lan`)
   */
  reconnectMs: {
    range: [10, 3_600_000],
    whole: false,
    defaults: {
      lan: 10_000,
      local: 2_000,
      wan: 30_000,
      'memberlist-lan': 30_000,
      'swim-2002': 3_600_000,
      'lifeguard-2018': 30_000,
    },
  },
  /**
   * How long failed and departed members are remembered, in milliseconds. A partition that lasts
   * longer than this can heal only through seeds. Range 1,000…1,099,511,627,776.
   * @default 86,400,000 (one day)
   */
  tombstoneMs: { range: [1_000, 1_099_511_627_776], whole: false, defaults: { lan: 86_400_000 } },
  /**
   * Maximum number of members to track, including this one. Additional members are rejected and
   * counted in `refusedFull`. Range 1…1,000,000.
   * @default 100,000
   */
  membersMax: { range: [1, 1_000_000], whole: true, defaults: { lan: 100_000 } },
  /**
   * Maximum size of an outgoing datagram, in bytes. Range 512…65,507. Use 1,200 if traffic passes
   * through a tunnel or VPN. macOS does not send datagrams larger than 9,216 bytes.
   * @default 1,400
   */
  mtuBytes: { range: [512, 65_507], whole: true, defaults: { lan: 1_400 } },
  /**
   * What happens when two separately founded clusters with the same name meet, either through a
   * seed or after a partition. `merge` combines them into one cluster, and `refuse` keeps them
   * apart permanently. With `refuse`, only a process without seeds can found a cluster, and a
   * process with seeds waits until one of them responds.
   * @default 'merge'
   */
  foreignGenesis: { choices: ['merge', 'refuse'], defaults: { lan: 'merge' } },
} as const
