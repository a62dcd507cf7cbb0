import { badOption, OptionError } from '../../base/error.js'
import {
  checkOption,
  formatValue,
  type ChoiceOptionSpec,
  type NumberOptionSpec,
  type ValueOf,
} from '../../base/option-validation.js'
import { EXPERIMENTS } from './experiment-options.js'

/** Options of the protocol that an operator chooses. Times in milliseconds. Part of `OPTIONS`. */
export const OPERATION = {
  /**
   * Length of a probe period. Each member is tested once per period, so a dead member gets its first ping
   * after about half a period, whatever the size of the cluster. Range 10…60,000. Raising it: slower
   * detection, less traffic (one datagram sent per period, two while anybody is suspected).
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
   * Time-out of a direct ping, after which relays are asked. Range 1…60,000. Raising
   * it: slower detection, fewer unnecessary ping-reqs.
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
   * Sets the minimum duration of a suspicion: suspicionMult · max(1, log10 n) · periodMs, with n live
   * members. Only `evidenceMult` and `unheardMult` can make a suspicion shorter. Range 0…100; 0: a
   * member that does not answer is declared faulty at once. Raising it: slower detection, more time
   * for a slow member to refute.
   * @default 4 (`lan`)
   */
  suspicionMult: {
    range: [0, 100],
    whole: false,
    defaults: { lan: 4, local: 3, wan: 5, 'lifeguard-2018': 5 },
  },
  /**
   * Time between two attempts to reach a faulty member again. A member that misses more members
   * than it can reach tries after a quarter of it. Range 10…3,600,000. Raising it:
   * partitions heal later.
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
   * Time for which faulty and left members are remembered. A partition that lasts longer than this heals
   * only through seeds. Range 1,000…1,099,511,627,776.
   * @default 86,400,000 (a day)
   */
  tombstoneMs: { range: [1_000, 1_099_511_627_776], whole: false, defaults: { lan: 86_400_000 } },
  /**
   * Maximum number of members that this one knows, itself included; further ones are refused and
   * counted. Range 1…1,000,000.
   * @default 100,000
   */
  membersMax: { range: [1, 1_000_000], whole: true, defaults: { lan: 100_000 } },
  /**
   * Maximum length of the datagrams that are sent, in bytes. Range 512…65,507; use 1,200 where the
   * network has tunnels. macOS sends none above 9,216.
   * @default 1,400
   */
  mtuBytes: { range: [512, 65_507], whole: true, defaults: { lan: 1_400 } },
  /**
   * Whether two clusters of the same name but with different founders become one when they meet,
   * through seeds or after a partition: `merge` makes them one cluster, `refuse` keeps them apart for
   * ever. With `refuse`, only a process without seeds founds a cluster; one whose seeds do not answer
   * waits until they do.
   * @default 'merge'
   */
  foreignGenesis: { choices: ['merge', 'refuse'], defaults: { lan: 'merge' } },
} as const

/**
 * Options of the protocol, in one table: its documentation, the values it takes, and its default
 * in each profile. A profile without an entry of its own uses the default of `lan`. The types, the
 * profiles, the checks of values and docs/reference/configuration.md all come from this table; a test compares the
 * ranges and defaults named in the comments with it.
 */
export const OPTIONS: typeof OPERATION & typeof EXPERIMENTS = { ...OPERATION, ...EXPERIMENTS }

/** Row of the table: the values that the option takes, and its defaults by profile. */
export type OptionRow = (NumberOptionSpec | ChoiceOptionSpec) & {
  readonly defaults: { readonly lan: number | string | boolean } & Readonly<
    Partial<Record<string, number | string | boolean>>
  >
}

/**
 * Values of all options of the protocol. Times in milliseconds. Each profile is a full set.
 *
 * Operators choose `periodMs`, `probeTimeoutMs`, `suspicionMult`, `reconnectMs`, `tombstoneMs`,
 * `membersMax`, `mtuBytes` and `foreignGenesis`. The others are for experiments: they switch single
 * mechanisms, and are best left as they are.
 */
export type ProtocolOptions = {
  readonly [Name in keyof typeof OPTIONS]: ValueOf<(typeof OPTIONS)[Name]>
}

/** Options of the protocol that differ from those of the profile. */
export interface ProtocolOverrides extends Partial<ProtocolOptions> {
  /** @deprecated The first name of `relaysConfirm`. */
  readonly witnesses?: boolean | undefined
}

/**
 * The options of a profile with `overrides` applied, all of them checked.
 * @throws GyreError `BAD_OPTION` for an unknown profile or option, a value out of range, and
 *   `probeTimeoutMs + relayBudgetMs >= periodMs`.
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
  const { witnesses: relaysConfirm, ...given } = overrides
  for (const [name, value] of Object.entries({ relaysConfirm, ...given })) {
    if (!Object.hasOwn(OPTIONS, name))
      throw badOption(`unknown protocol option ${formatValue(name)}`)
    if (value !== undefined) options[name] = value
  }
  for (const [name, row] of Object.entries<OptionRow>(OPTIONS))
    checkOption(name, row, options[name])
  const checked = options as unknown as ProtocolOptions
  checkPeriod(checked)
  return checked
}

/** A probe must end before the next one begins. */
function checkPeriod({ probeTimeoutMs, relayBudgetMs, periodMs }: ProtocolOptions): void {
  if (probeTimeoutMs + relayBudgetMs < periodMs) return
  const got = `${probeTimeoutMs} + ${relayBudgetMs} >= ${periodMs}`
  throw badOption(`expected probeTimeoutMs + relayBudgetMs < periodMs, got ${got}`)
}

export type ProfileName =
  'local' | 'lan' | 'wan' | 'memberlist-lan' | 'swim-2002' | 'lifeguard-2018'

/**
 * Sets of defaults that fit together: `local` for one machine, `lan` for one site, `wan` between
 * sites. The others exist only for comparisons: `memberlist-lan` has the LAN defaults of HashiCorp's
 * memberlist; `swim-2002` the settings measured in the SWIM paper (T′ 2 s, k 1, random targets,
 * rumours on pings only); `lifeguard-2018` those of the Lifeguard paper (α 5, β 6, K 3).
 */
export const PROFILES: Readonly<Record<ProfileName, ProtocolOptions>> = {
  local: profileOf('local'),
  lan: profileOf('lan'),
  wan: profileOf('wan'),
  'memberlist-lan': profileOf('memberlist-lan'),
  'swim-2002': profileOf('swim-2002'),
  'lifeguard-2018': profileOf('lifeguard-2018'),
}

/** The default of each option in one profile. */
function profileOf(name: ProfileName): ProtocolOptions {
  const rows = Object.entries<OptionRow>(OPTIONS)
  const column = rows.map(([option, { defaults }]) => [option, defaults[name] ?? defaults.lan])
  return Object.fromEntries(column) as ProtocolOptions
}
