import {
  PROFILES,
  protocolOptions,
  type EngineProfile,
  type EngineOptions,
} from '../../lib/membership/core/index.js'
import { SITUATIONS } from '../checks/index.js'
import type { Latency } from '../network/latency.js'
import type { NetworkOptions } from '../network/network.js'
import { expectedPowerOfTwo, readDocument, type YamlValue } from '../../lib/terminal/index.js'
import { SimError } from '../plans/sim-error.js'
import { DEFAULT_RING, MODES, type RingPlan } from '../plans/ring-plan.js'
import { MAX_PRELUDE_COUNT, PRELUDES, type Prelude } from '../plans/prelude.js'
import type { NodeTraits } from '../plans/node-traits.js'
import { FIGURES } from '../plans/figures.js'
import { readEntry, KINDS, nodeList, nodesOf } from './timeline-entries.js'
import { EMPTY_PLAN } from '../plans/plan.js'
import type { Budget, Scenario } from './scenario.js'
import { USUAL_KINDS, type Swarm } from './swarm.js'

const refuse = (message: string): never => {
  throw new SimError('USAGE', message)
}

/**
 * Parses a scenario in the YAML format described in docs/guides/simulator-scenarios.md.
 *
 * @param file The file name, which is used in error messages and as the default name of the
 * scenario.
 * @throws SimError `USAGE` if the scenario is invalid. The message includes the file, line and
 * column.
 * @example
 * const crash = readScenario('timeline: [{ at: 2s, crash: 1 }]', 'crash.yaml')
 */
export function readScenario(text: string, file: string): Scenario {
  const fields = readDocument(text, file, refuse).fields(
    'name',
    'says',
    'source',
    'expected',
    'nodes',
    'clusters',
    'hosts',
    'members',
    'shape',
    'profile',
    'options',
    'network',
    'start',
    'for',
    'settle',
    'timeline',
    'swarm',
    'expect',
    'budget',
    'sometimes',
    'ring',
    'prelude',
    'seeds',
  )
  const [least, nodes] = fields.get('nodes')?.wholeRange(2, 100_000) ?? [
    EMPTY_PLAN.nodes,
    EMPTY_PLAN.nodes,
  ]
  const durationMs = fields.get('for')?.ms() ?? EMPTY_PLAN.durationMs
  const profiles = Object.keys(PROFILES) as EngineProfile[]
  const entries = fields.get('timeline')?.list() ?? []
  const sometimes = fields.get('sometimes')?.list() ?? []
  const profile = fields.get('profile')?.oneOf(profiles) ?? EMPTY_PLAN.profile
  const prelude = fields.get('prelude')
  const ring = fields.get('ring')
  const voters = ring?.fields(...RING_FIELDS).get('voters')
  const members = fields.get('members')
  const shape = fields.get('shape')?.oneOf(['random'])
  if (shape !== undefined) checkNothingIsDrawn(fields)
  return {
    name: fields.get('name')?.text() ?? file.replace(/^.*\/|\.ya?ml$/gi, ''),
    says: fields.get('says')?.text() ?? '',
    source: fields.get('source')?.text() ?? '',
    expected: fields.get('expected')?.text() ?? '',
    plan: {
      nodes,
      durationMs,
      clusters: fields.get('clusters')?.whole(1, 16) ?? 1,
      seeds: fields.get('seeds')?.oneOf(['all', 'none']) !== 'none',
      ...(prelude && { prelude: preludeOf(prelude) }),
      hosts: fields.get('hosts')?.whole(1, 1_000) ?? 0,
      ...(members && { members: membersOf(members, least) }),
      profile,
      protocol: optionsOf(fields.get('options'), profile),
      network: networkOf(fields.get('network')),
      start: fields.get('start')?.oneOf(['together', 'empty']) ?? 'together',
      settleMs: fields.get('settle')?.ms() ?? 0,
      ring: ringOf(ring, least),
      sometimes: sometimes.map((value) => value.oneOf(Object.keys(SITUATIONS))),
    },
    nodesLeast: least,
    ...(shape && { shape }),
    voters: voters && nodesOf(voters, { nodes: least }),
    timeline: entries.map((entry) => readEntry(entry, { nodes: least, durationMs })),
    swarm: swarmOf(fields.get('swarm'), durationMs),
    expect: expectOf(fields.get('expect')),
    budget: budgetOf(fields.get('budget')),
  }
}

/** Rejects the keys that a random shape would override, or that its guarantees do not cover. */
function checkNothingIsDrawn(fields: ReadonlyMap<string, YamlValue>): void {
  const ring = fields.get('ring')?.fields(...RING_FIELDS) ?? []
  for (const [name, value] of [...fields, ...ring]) {
    if (!SHAPE_FIELDS.has(name))
      value.refuse(`${name}: cannot be combined with "shape: random"; remove one of the two keys`)
  }
}

/** The keys, at the top level or in `ring`, that can be combined with a random shape. */
const SHAPE_FIELDS = new Set([
  'name',
  'says',
  'source',
  'expected',
  'nodes',
  'shape',
  'options',
  'expect',
  'budget',
  'ring',
  'mode',
  'slots',
  'replicas',
])

/** Parses the `members` section. A later entry overrides the traits that it names. */
function membersOf(value: YamlValue, nodes: number): NodeTraits[] {
  const members = Array.from({ length: nodes }, (): NodeTraits => ({}))
  for (const entry of value.list()) {
    const fields = entry.fields('nodes', 'zone', 'host', 'roles', 'weight')
    const [zone, host, roles, weight] = ['zone', 'host', 'roles', 'weight'].map((name) =>
      fields.get(name),
    )
    const traits = {
      ...(zone && { zone: zone.text() }),
      ...(host && { host: host.text() }),
      ...(roles && { roles: roles.list().map((role) => role.text()) }),
      ...(weight && { weight: weight.number(0.001, 1_000_000) }),
    }
    const selected = fields.get('nodes') ?? entry.fail('a mapping with the key nodes')
    for (const node of nodeList(selected, { nodes }))
      members[node] = { ...members[node], ...traits }
  }
  return members
}

/** Parses a prelude, which is `short`, `long`, or a mapping of counts that default to 0. */
function preludeOf(value: YamlValue): Prelude {
  if (!value.isMapping) return PRELUDES[value.oneOf(['short', 'long'])]
  const fields = value.fields(...Object.keys(PRELUDES.short))
  const count = (name: keyof Prelude, most = MAX_PRELUDE_COUNT): number =>
    fields.get(name)?.whole(0, most) ?? 0
  const replacements = count('replacements')
  const reuses = count('reuses', replacements)
  return { restarts: count('restarts'), replacements, leaves: count('leaves'), reuses }
}

const RING_FIELDS = [
  'mode',
  'slots',
  'replicas',
  'stopAfter',
  'takeAfter',
  'minorityWait',
  'participants',
  'role',
  'voters',
  'prepare',
  'drain',
  'balance',
] as const

/** Parses the `ring` section. The index of every participant must be lower than `nodes`. */
function ringOf(value: YamlValue | undefined, nodes: number): RingPlan | undefined {
  if (value === undefined) return undefined
  const fields = value.fields(...RING_FIELDS)
  const participants = fields.get('participants')
  const role = fields.get('role')?.text()
  const mode = fields.get('mode')?.oneOf(MODES) ?? DEFAULT_RING.mode
  const wait = fields.get('minorityWait')
  if (wait && wait.ms() > 86_400_000) wait.fail('a time of at most one day')
  if (mode !== 'available' && wait?.ms())
    wait.refuse(`minorityWait: requires mode "available", but the mode is "${mode}"`)
  return {
    mode,
    slots: powerOfTwo(fields.get('slots')) ?? DEFAULT_RING.slots,
    replicas: fields.get('replicas')?.whole(1, 8) ?? DEFAULT_RING.replicas,
    stopAfterMs: fields.get('stopAfter')?.ms() ?? DEFAULT_RING.stopAfterMs,
    takeAfterMs: fields.get('takeAfter')?.ms() ?? DEFAULT_RING.takeAfterMs,
    prepareMs: fields.get('prepare')?.ms() ?? DEFAULT_RING.prepareMs,
    drainMs: fields.get('drain')?.ms() ?? DEFAULT_RING.drainMs,
    ...(wait && { minorityWaitMs: Math.ceil(wait.ms()) }),
    ...(role !== undefined && { role }),
    ...(isOn(fields.get('balance')) && { balance: true }),
    ...(participants && { participants: nodeList(participants, { nodes }) }),
  }
}

function isOn(value: YamlValue | undefined): boolean {
  const given = value?.scalar() ?? false
  return typeof given === 'boolean' ? given : (value as YamlValue).fail('true or false')
}

function powerOfTwo(value: YamlValue | undefined): number | undefined {
  const number = value?.whole(1, 65_536)
  const power = number === undefined ? undefined : expectedPowerOfTwo(number)
  return power === undefined ? number : value?.fail(power)
}

function optionsOf(value: YamlValue | undefined, profile: EngineProfile): Partial<EngineOptions> {
  const known = PROFILES.lan
  const fields = value?.fields(...Object.keys(known)) ?? new Map<string, YamlValue>()
  const options = Object.fromEntries([...fields].map(([name, one]) => [name, one.scalar()]))
  const check = (place: YamlValue, given: Partial<EngineOptions>): void => {
    try {
      protocolOptions(profile, given)
    } catch (error) {
      place.refuse((error as Error).message)
    }
  }
  for (const [name, option] of fields) check(option, { [name]: options[name] })
  // Validate the options together too, because some of them constrain each other.
  if (value !== undefined) check(value, options)
  return options
}

function networkOf(value: YamlValue | undefined): NetworkOptions {
  const fields = value?.fields('latency', 'loss', 'until', 'sites', 'siteLatency', 'asymmetry')
  const latency = fields?.get('latency')
  const siteLatency = fields?.get('siteLatency')
  return {
    ...(latency && { latency: latencyOf(latency) }),
    ...(siteLatency && { siteLatency: latencyOf(siteLatency) }),
    loss: fields?.get('loss')?.rate() ?? 0,
    ...(fields?.has('until') && { lossUntilMs: fields.get('until')?.ms() }),
    sites: fields?.get('sites')?.whole(1, 1_000) ?? 1,
    asymmetry: fields?.get('asymmetry')?.number(0.01, 100) ?? 1,
  }
}

/**
 * Parses a latency, which is either a constant such as `2ms` or a mapping that describes a
 * distribution.
 */
function latencyOf(value: YamlValue): Latency {
  if (!value.isMapping) return { kind: 'constant', ms: value.ms() }
  const fields = value.fields('uniform', 'min', 'exponential', 'lognormal', 'sigma')
  const ms = (name: string): number => fields.get(name)?.ms() ?? 0
  if (fields.has('uniform')) return { kind: 'uniform', minMs: ms('min'), maxMs: ms('uniform') }
  if (fields.has('exponential')) {
    return { kind: 'exponential', minMs: ms('min'), meanMs: ms('exponential') }
  }
  if (!fields.has('lognormal'))
    return value.fail('a mapping with the key uniform, exponential or lognormal')
  const sigma = fields.get('sigma')?.number(0, 5) ?? 1
  return { kind: 'lognormal', medianMs: ms('lognormal'), sigma }
}

function swarmOf(value: YamlValue | undefined, durationMs: number): Swarm | undefined {
  if (value === undefined) return undefined
  const fields = value.fields('faults', 'kinds', 'from', 'until', 'for')
  const kinds = fields.get('kinds')?.list()
  if (kinds?.length === 0) value.refuse('kinds: expected at least one kind of fault')
  return {
    faults: fields.get('faults')?.whole(1, 1_000) ?? 6,
    kinds: kinds?.map((kind) => kind.oneOf(KINDS)) ?? USUAL_KINDS,
    fromMs: fields.get('from')?.ms() ?? 2_000,
    untilMs: fields.get('until')?.ms() ?? durationMs,
    forMs: fields.get('for')?.ms() ?? 15_000,
  }
}

function expectOf(value: YamlValue | undefined): Record<string, number> {
  const fields = value?.fields(...Object.keys(FIGURES)) ?? new Map<string, YamlValue>()
  return Object.fromEntries([...fields].map(([name, bound]) => [name, figureOf(name, bound)]))
}

function budgetOf(value: YamlValue | undefined): Budget {
  const fields = value?.fields(...Object.keys(FIGURES)) ?? new Map<string, YamlValue>()
  const bounds = ([name, bound]: [string, YamlValue]): [string, Budget[string]] => {
    const parts = [...bound.fields('mean', 'p50', 'p99')]
    return [name, Object.fromEntries(parts.map(([part, most]) => [part, figureOf(name, most)]))]
  }
  return Object.fromEntries([...fields].map(bounds))
}

function figureOf(name: string, value: YamlValue): number {
  return name.endsWith('Ms') ? value.ms() : value.number(0, 1e12)
}
