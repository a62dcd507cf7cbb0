import { badOption, OptionError } from '../../../base/error.js'
import {
  checkOption,
  formatValue,
  type ChoiceOptionSpec,
  type NumberOptionSpec,
  type ValueOf,
} from '../../../base/option-validation.js'
import { EXPERIMENTS } from './experiment-options.js'
import { OPERATION } from './operation-options.js'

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

/** The protocol options of a member. Times are in milliseconds. */
export type ProtocolOptions = {
  readonly [Name in keyof typeof OPERATION]: ValueOf<(typeof OPERATION)[Name]>
}

/** The options that the engine reads, including those that only the simulator's scenarios change. */
export type EngineOptions = ProtocolOptions & {
  readonly [Name in keyof typeof EXPERIMENTS]: ValueOf<(typeof EXPERIMENTS)[Name]>
} & {
  /**
   * The options that were set explicitly, whose timeouts do not grow with the round-trip time.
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
export type ProtocolOverrides = Partial<ProtocolOptions>

/** The timing profiles that a member can use. */
export const PROFILE_NAMES = ['local', 'lan', 'wan'] as const

/** The name of a timing profile. */
export type ProfileName = (typeof PROFILE_NAMES)[number]

/**
 * Like `protocolOptions`, but for a member of a user's cluster.
 *
 * @throws GyreError `BAD_OPTION` also for a profile or an option that exists only for experiments.
 */
export function memberProtocolOptions(
  profile: ProfileName = 'lan',
  overrides: ProtocolOverrides = {},
): EngineOptions {
  checkProfile(profile, PROFILE_NAMES)
  const experiment = Object.keys({ ...overrides }).find((name) => Object.hasOwn(EXPERIMENTS, name))
  if (experiment !== undefined) {
    throw badOption(
      `protocol: the option "${experiment}" exists only for the simulator's scenarios; delete it`,
    )
  }
  return protocolOptions(profile, overrides)
}

/** Returns only the options that a member can set. */
export function withoutExperiments(options: EngineOptions): ProtocolOptions {
  const entries = Object.entries(options).filter(([name]) => Object.hasOwn(OPERATION, name))
  return Object.fromEntries(entries) as ProtocolOptions
}

/**
 * Applies `overrides` to a profile, and returns the complete, validated options.
 *
 * @example
 * const protocol = protocolOptions('wan', { mtuBytes: 1_200 })
 * @throws GyreError `BAD_OPTION` if the profile or an option is unknown, a value is out of range,
 * or `probeTimeoutMs + relayBudgetMs` is not less than `periodMs`.
 */
export function protocolOptions(
  profile: EngineProfile = 'lan',
  overrides: Partial<EngineOptions> = {},
): EngineOptions {
  checkProfile(profile, Object.keys(PROFILES))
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
  const checked = options as unknown as EngineOptions
  checkPeriod(checked)
  return checked
}

function checkProfile(profile: string, names: readonly string[]): void {
  if (names.includes(profile)) return
  const expected = `expected one of ${names.join(', ')}`
  throw new OptionError('profile', `${expected}, got ${formatValue(profile)}`)
}

/** Checks that a probe can finish before the next period starts. */
function checkPeriod({ probeTimeoutMs, relayBudgetMs, periodMs }: EngineOptions): void {
  if (probeTimeoutMs + relayBudgetMs < periodMs) return
  const got = `${probeTimeoutMs} + ${relayBudgetMs} >= ${periodMs}`
  throw badOption(`expected probeTimeoutMs + relayBudgetMs < periodMs, got ${got}`)
}

/** The simulator's scenarios can also use the settings of other implementations. */
export type EngineProfile = ProfileName | 'memberlist-lan' | 'swim-2002' | 'lifeguard-2018'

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
export const PROFILES: Readonly<Record<EngineProfile, EngineOptions>> = {
  local: profileOf('local'),
  lan: profileOf('lan'),
  wan: profileOf('wan'),
  'memberlist-lan': profileOf('memberlist-lan'),
  'swim-2002': profileOf('swim-2002'),
  'lifeguard-2018': profileOf('lifeguard-2018'),
}

/** Collects the default of every option for one profile. */
function profileOf(name: EngineProfile): EngineOptions {
  const rows = Object.entries<OptionRow>(OPTIONS)
  const column = rows.map(([option, { defaults }]) => [option, defaults[name] ?? defaults.lan])
  return Object.fromEntries(column) as EngineOptions
}
