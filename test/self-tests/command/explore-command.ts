import { type Terminal, parseIntegerFlag } from '../../../lib/terminal/index.js'
import { OwnershipModel } from '../exhaustive/ownership-model.js'
import type { Bounds, Situation } from '../exhaustive/ownership-state.js'
import { searchAll, type Searched } from '../exhaustive/search.js'
import { SimError } from '../../../sim/plans/sim-error.js'
import { injectBug, REPLICATION_PLANTS } from '../plants/index.js'
import { explore, type Explored } from '../exhaustive/explore.js'
import type { SelfTestFlags } from './flags.js'
import { outcomeJson } from '../../../sim/runs/outcome.js'
import { exitCodeOf, outcomeLines } from '../../../sim/command/outcome-lines.js'
import { searchLines } from './search-lines.js'
import { bugNamed } from '../../../sim/runs/catalogue.js'
import { EXIT } from '../../../sim/command/exit-codes.js'
import { ReplicationModel } from '../exhaustive/replication-model.js'
import { REPLICATION_SEARCHES } from '../exhaustive/replication-searches.js'
import type { ReplicationBounds } from '../plants/replication-bounds.js'

/**
 * Limits on steps and faults for the ownership search, indexed by `--depth`. Depth 3 has too many
 * states to be searched completely.
 */
const BOUNDS: readonly Bounds[] = [
  { steps: 3, lost: 0, doubled: 0, late: 0, disasters: 0 },
  { steps: 4, lost: 0, doubled: 0, late: 0, disasters: 0 },
  { steps: 5, lost: 0, doubled: 0, late: 0, disasters: 1 },
  { steps: 6, lost: 1, doubled: 1, late: 1, disasters: 1 },
]
/** The limits of the other situations, whose searches grow faster and so do not depend on `--depth`. */
export const CLAIM_BOUNDS = {
  opening: { steps: 1, lost: 0, doubled: 0, late: 0, disasters: 0 },
  return: { steps: 5, lost: 1, doubled: 0, late: 0, disasters: 0 },
  generation: { steps: 2, lost: 1, doubled: 0, late: 0, disasters: 0 },
  withdrawal: { steps: 4, lost: 1, doubled: 0, late: 0, disasters: 0 },
  deferral: { steps: 1, lost: 0, doubled: 0, late: 0, disasters: 0, stuck: 1 },
  partition: { steps: 4, lost: 0, doubled: 0, late: 0, disasters: 0 },
} as const
const TITLES: Readonly<Record<Situation, string>> = {
  handoff: 'handoff of one slot in a ring with 3 voters',
  opening: '3 members open a ring together in available mode',
  return: 'a member returns under its id in available mode',
  generation: 'a member inherits a slot from the previous generation in available mode',
  withdrawal: 'a withdrawn member hands off its slot in available mode',
  deferral: 'a handoff is deferred and retried in a ring with 3 voters',
  partition: 'two owners of a slot meet after a partition in available mode',
}
/** Default for `--states`, the maximum number of states to visit, indexed by `--depth`. */
const DEFAULT_STATE_LIMITS = [100_000, 100_000, 60_000, 1_000_000] as const
const MAX_STATES = 10_000_000

/**
 * Implements `npm run sim -- explore`, a bounded exhaustive search of the behaviour of a three-member
 * cluster.
 */
export function exploreCommand(
  name: string | undefined,
  flags: SelfTestFlags,
  terminal: Terminal,
): number {
  const depth = parseIntegerFlag('depth', flags.depth ?? '2', 0, 3)
  if (name !== undefined && name !== 'replication') {
    throw new SimError('USAGE', `unexpected argument "${name}"; expected "replication" or nothing`)
  }
  const most = parseIntegerFlag(
    'states',
    flags.states ?? String(name ? MAX_STATES : DEFAULT_STATE_LIMITS[depth]),
    1,
    MAX_STATES,
  )
  if (flags.plant !== undefined) bugNamed(flags.plant)
  if (name !== undefined) return exploreReplication(depth, most, flags, terminal)
  const bounds = { handoff: BOUNDS[depth], ...CLAIM_BOUNDS }
  const search = (situation: Situation): Searched => {
    return searchOwnership(bounds[situation], situation, flags.plant, { most })
  }
  const ownership = search('handoff')
  const situations = ownership.failure ? [] : (Object.keys(CLAIM_BOUNDS) as Situation[])
  const claims = Object.fromEntries(situations.map((one) => [one, search(one)]))
  const isFound = [ownership, ...Object.values(claims)].some(({ failure }) => failure)
  const membership = isFound ? { runs: 0 } : explore(depth, flags.plant)
  const { runs, failed } = membership
  if (flags.json) {
    const found = failed && outcomeJson(failed)
    terminal.out(JSON.stringify({ depth, ownership, claims, membership: { runs, failed: found } }))
  } else {
    for (const line of ownershipLines(ownership, BOUNDS[depth])) terminal.out(line)
    for (const one of situations)
      for (const line of ownershipLines(claims[one], bounds[one], one)) terminal.out(line)
    if (!isFound) for (const line of membershipLines(membership, depth)) terminal.out(line)
  }
  if (isFound) return EXIT.safety
  return failed === undefined ? EXIT.pass : exitCodeOf(failed)
}

function searchOwnership(
  bounds: Bounds,
  situation: Situation,
  plant: string | undefined,
  limits: Parameters<typeof searchAll>[1],
): Searched {
  const unplant = plant === undefined ? undefined : injectBug(plant)
  try {
    return searchAll(new OwnershipModel(bounds, situation), limits)
  } finally {
    unplant?.()
  }
}

/** Formats the result of the exhaustive ownership search for the terminal. */
export function ownershipLines(
  searched: Searched,
  bounds: Bounds,
  situation: Situation = 'handoff',
): string[] {
  const { steps, lost, doubled, late, disasters } = bounds
  return [
    `ownership: ${TITLES[situation]}`,
    `  limits: ${steps} gossip intervals; ${lost} lost, ${doubled} duplicated and ${late} delayed datagrams`,
    `  maximum number of partitioned or crashed members: ${disasters}`,
    ...searchLines(searched),
  ]
}

function membershipLines({ runs, failed }: Explored, depth: number): string[] {
  const what = 'lost, duplicated or delayed datagrams; crashes, leaves, joins and stalls'
  const head = `membership: 3 nodes; ${what}`
  if (failed === undefined)
    return [head, `  ${runs} runs with at most ${depth} faults, none failed`]
  const { faults } = failed.plan
  return [
    head,
    `  run ${runs} failed with ${faults.length} faults; no run with fewer faults fails`,
    ...outcomeLines(failed),
  ]
}

/**
 * Implements `npm run sim -- explore replication`, which runs the searches up to `depth` until one fails.
 * With a bug in the replication protocol, it runs only the search that is known to find the bug.
 */
function exploreReplication(
  depth: number,
  most: number,
  { plant, json }: SelfTestFlags,
  terminal: Terminal,
): number {
  const known = REPLICATION_PLANTS.find(({ name }) => name === plant)
  const all = known ? [known.bounds] : REPLICATION_SEARCHES.slice(0, depth + 1).flat()
  const searches: (Searched & { readonly bounds: ReplicationBounds })[] = []
  const print = (line: string): void => void (json || terminal.out(line))
  print('replication: one slot of the memory store, with one backup')
  const unplant = plant === undefined ? undefined : injectBug(plant)
  try {
    for (const bounds of all) {
      const searched = searchAll(new ReplicationModel(bounds), { most })
      searches.push({ bounds, ...searched })
      for (const line of [describe(bounds), ...searchLines(searched)]) print(line)
      if (searched.failure !== undefined) break
    }
  } finally {
    unplant?.()
  }
  const states = searches.reduce((sum, one) => sum + one.states, 0)
  const complete = `${searches.filter((one) => one.complete).length} of ${all.length} searches`
  print(`${complete} are complete, with ${states.toLocaleString('en')} states in total`)
  if (json) terminal.out(JSON.stringify({ depth, states, searches }))
  return searches.some(({ failure }) => failure) ? EXIT.safety : EXIT.pass
}

function describe(bounds: ReplicationBounds): string {
  const { changes, operations, delays = 0, timers = 0, members = 'abc', isOrdered } = bounds
  const events = `changes: [${changes.join(', ')}]; operations: [${operations.join(', ')}]`
  const links = isOrdered ? 'links in a fixed order' : 'links in any order'
  return `${members.length} members; ${events}; ${delays} lost or late messages; ${timers} timers; ${links}`
}
