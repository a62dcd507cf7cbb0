import { badOption, OptionError } from '../../../base/error.js'
import {
  checkOption,
  formatValue,
  type ChoiceOptionSpec,
  type NumberOptionSpec,
  type ValueOf,
} from '../../../base/option-validation.js'
import { EXPERIMENTS } from './experiment-options.js'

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

/**
 * All protocol options, with their allowed values and their defaults in each profile. A profile
 * that has no entry for an option uses the `lan` default. The types, profiles, validation and
 * docs/reference/configuration.md are all derived from this table, and a test checks that the
 * ranges and defaults in the comments match it.
 */
export const OPTIONS: typeof OPERATION & typeof EXPERIMENTS = { ...OPERATION, ...EXPERIMENTS }

/** The allowed values of one option, and its default in each profile. */
export type OptionRow = (NumberOptionSpec | ChoiceOptionSpec) & {
  readonly defaults: { readonly lan: number | string | boolean } & Readonly<
    Partial<Record<string, number | string | boolean>>
  >
}

/**
 * A complete set of protocol options. Times are in milliseconds.
 *
 * The options meant for tuning are `periodMs`, `probeTimeoutMs`, `suspicionMult`, `reconnectMs`,
 * `tombstoneMs`, `membersMax`, `mtuBytes` and `foreignGenesis`. The rest exist for experiments and
 * should keep their defaults.
 */
export type ProtocolOptions = {
  readonly [Name in keyof typeof OPTIONS]: ValueOf<(typeof OPTIONS)[Name]>
} & {
  /**
   * @internal The options that were set explicitly, whose timeouts do not grow with the round-trip time.
   * `protocolOptions` fills in this list.
   */
  readonly fixedTimeouts?: readonly AdaptiveTimeout[]
}

const ADAPTIVE_TIMEOUTS = [
  'probeTimeoutMs',
  'relayBudgetMs',
  'suspicionMult',
  'evidenceMult',
  'unheardMult',
] as const

/** An option whose timeout grows with the round-trip time, unless the option is set explicitly. */
export type AdaptiveTimeout = (typeof ADAPTIVE_TIMEOUTS)[number]

/** Protocol options that override the defaults of the selected profile. */
export type ProtocolOverrides = Partial<Omit<ProtocolOptions, 'fixedTimeouts'>>

/**
 * Applies `overrides` to a profile, and returns the complete, validated options.
 *
 * @example
 * const protocol = protocolOptions('wan', { mtuBytes: 1_200 })
 * @throws GyreError `BAD_OPTION` if the profile or an option is unknown, a value is out of range,
 * or `probeTimeoutMs + relayBudgetMs` is not less than `periodMs`.
 */
export function protocolOptions(
  profile: ProfileName = 'lan',
  overrides: ProtocolOverrides = {},
): ProtocolOptions {
  if (!Object.hasOwn(PROFILES, profile)) {
    const names = Object.keys(PROFILES).join(', ')
    throw new OptionError('profile', `expected one of ${names}, got ${formatValue(profile)}`)
  }
  const options = { ...PROFILES[profile] } as Record<string, unknown>
  const given = { ...overrides }
  // The result of an earlier call is accepted as `overrides`.
  Reflect.deleteProperty(given, 'fixedTimeouts')
  for (const [name, value] of Object.entries(given)) {
    if (!Object.hasOwn(OPTIONS, name))
      throw badOption(`unknown protocol option ${formatValue(name)}`)
    if (value !== undefined) options[name] = value
  }
  for (const [name, row] of Object.entries<OptionRow>(OPTIONS))
    checkOption(name, row, options[name])
  const fixed = ADAPTIVE_TIMEOUTS.filter((name) => given[name] !== undefined)
  if (fixed.length > 0) options.fixedTimeouts = fixed
  const checked = options as unknown as ProtocolOptions
  checkPeriod(checked)
  return checked
}

/** Checks that a probe can finish before the next period starts. */
function checkPeriod({ probeTimeoutMs, relayBudgetMs, periodMs }: ProtocolOptions): void {
  if (probeTimeoutMs + relayBudgetMs < periodMs) return
  const got = `${probeTimeoutMs} + ${relayBudgetMs} >= ${periodMs}`
  throw badOption(`expected probeTimeoutMs + relayBudgetMs < periodMs, got ${got}`)
}

export type ProfileName =
  | 'local'
  | 'lan'
  | 'wan'
  | 'memberlist-lan'
  | 'swim-2002'
  | 'lifeguard-2018'

/**
 * Predefined sets of protocol options. The default, `lan`, adapts to the round-trip time of each
 * member, so it also suits a cluster that spans regions. `local` detects failures sooner on a single
 * machine. `wan` probes less often, and tolerates longer outages of a link.
 *
 * The remaining profiles exist for comparison. `memberlist-lan` has the LAN defaults of HashiCorp's
 * memberlist. `swim-2002` has the settings of the SWIM paper (T′ = 2 s, k = 1, random targets,
 * piggybacked updates only), and `lifeguard-2018` has the settings of the Lifeguard paper (α = 5, β
 * = 6, K = 3).
 */
export const PROFILES: Readonly<Record<ProfileName, ProtocolOptions>> = {
  local: profileOf('local'),
  lan: profileOf('lan'),
  wan: profileOf('wan'),
  'memberlist-lan': profileOf('memberlist-lan'),
  'swim-2002': profileOf('swim-2002'),
  'lifeguard-2018': profileOf('lifeguard-2018'),
}

/** Collects the default of every option for one profile. */
function profileOf(name: ProfileName): ProtocolOptions {
  const rows = Object.entries<OptionRow>(OPTIONS)
  const column = rows.map(([option, { defaults }]) => [option, defaults[name] ?? defaults.lan])
  return Object.fromEntries(column) as ProtocolOptions
}
