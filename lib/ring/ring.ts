import { GyreError, assert } from '../base/error.js'
import { type NamesOf, checkOptionNames, formatValue } from '../base/option-validation.js'
import { type RingKey, hashKey } from './key-hash.js'
import { BoundedLoadMatcher, capacities } from './load-bound.js'
import { VirtualNodeRanking } from './virtual-nodes.js'
import { RendezvousRanking } from './rendezvous.js'
import {
  PLACEMENT_ROWS,
  type RingMember,
  type RingOptions,
  bad,
  checkRingMember,
  ringOptions,
} from './ring-options.js'
import {
  MAX_CONTENDERS,
  type Contender,
  type Handle,
  NO_HANDLE,
  type Ranking,
  type WatchedRanking,
  contender,
  ringSeed,
} from './score.js'

/** Slots processed in one slice of a change, which takes one or two milliseconds. */
const SLICE_SLOTS = 8_192

/** A change of members to try out with `Ring.plan`. */
export interface PlannedChange {
  readonly add?: readonly RingMember[] | undefined
  /** Ids of members to remove. */
  readonly remove?: readonly string[] | undefined
  /** New weights, by id. */
  readonly weights?: Readonly<Record<string, number>> | undefined
}

const CHANGE_NAMES: NamesOf<PlannedChange> = { add: true, remove: true, weights: true }
const RING_NAMES: NamesOf<RingOptions> = { ...PLACEMENT_ROWS, seed: true }

/** Effects that a change would have. */
export interface Plan {
  readonly moves: readonly Move[]
  /** How many slots each member would own after the change. */
  readonly loads: ReadonlyMap<string, number>
}

/**
 * A consistent-hash ring: computes the owners of each slot from the set of members alone. The order of
 * joins and leaves does not matter, so members that see the same set agree on all owners without talking
 * to each other.
 */
export class Ring {
  readonly slots: number
  readonly replicas: number
  readonly loadBound: number
  private readonly options: Required<RingOptions>
  private readonly shift: number
  private readonly ranking: WatchedRanking
  private readonly present = new Map<string, { handle: Handle; member: RingMember }>()
  /** Handles of the owners, `replicas` for each slot, as of the last finished change. */
  private held: Uint16Array
  /** Ids by handle, as of the same change; `NOBODY` has none. */
  private names: (string | undefined)[] = []
  /** Whether a change is under way: the ranking is between two states. */
  private changing = false
  private readonly stride: number

  /**
   * `from` is internal: the ranking that a copy starts with.
   * @throws GyreError `BAD_OPTION`
   */
  constructor(options: RingOptions = {}, from?: Ranking) {
    checkOptionNames(RING_NAMES, options)
    this.options = ringOptions(options)
    const { slots, replicas, loadBound, seed, placement, points } = this.options
    this.slots = slots
    this.replicas = replicas
    this.loadBound = loadBound
    this.stride = replicas
    this.shift = 32 - Math.log2(slots)
    const salted = { slots, seed: ringSeed(seed) }
    if (from !== undefined) this.ranking = from as WatchedRanking
    else if (placement === 'vnodes')
      this.ranking = new VirtualNodeRanking({ ...salted, each: points })
    else this.ranking = new RendezvousRanking({ ...salted, least: replicas + 1 })
    this.held = new Uint16Array(slots * this.stride).fill(NO_HANDLE)
  }

  /** Members in the ring. */
  get size(): number {
    return this.present.size
  }

  /** Ids of the members, sorted. */
  get members(): readonly string[] {
    return [...this.present.keys()].sort()
  }

  /**
   * Replaces the members of the ring. Costs O(slots) for each member that joined, left or changed, plus
   * O(slots) for the load bound.
   * @throws GyreError `BAD_OPTION` for a bad id, weight, zone or host, an id given twice, or over 65,535
   *   members; the ring is then unchanged.
   */
  update(members: Iterable<RingMember>): void {
    const change = this.updating(members)
    while (change.next().done !== true);
  }

  /**
   * As `update`, but in slices of one or two milliseconds, for large rings in processes that have other
   * work: call `next` until it is done. Until then `owner`, and `owners` with up to `replicas` members,
   * answer as before. Finish one change before you start another.
   * @throws GyreError as `update`, at the first `next`
   */
  *updating(members: Iterable<RingMember>): Generator<void, void> {
    const wanted = this.wanted(members)
    this.changing = true
    const gone = [...this.present].filter(([id, { member }]) => !isSame(member, wanted.get(id)))
    for (const [id, { handle }] of gone) {
      this.present.delete(id)
      this.ranking.remove(handle)
    }
    for (const [, { handle }] of gone) {
      yield* this.slices((from, to) => this.ranking.withdraw(handle, from, to))
    }
    for (const member of wanted.values()) {
      const { id, weight = 1 } = member
      if (this.present.has(id)) wanted.delete(id)
      else {
        const handle = this.ranking.add(contender(id, weight, member))
        yield* this.slices((from, to) => this.ranking.enter(handle, from, to))
        this.present.set(id, { handle, member })
      }
    }
    if (gone.length > 0 || wanted.size > 0) yield* this.assign()
    this.changing = false
  }

  /** The slot of a key: the upper bits of its hash. @throws GyreError `BAD_KEY` */
  slotOf(key: RingKey): number {
    // A shift by 32 is a shift by 0 in JavaScript, so a ring of one slot needs its own answer.
    return this.shift === 32 ? 0 : hashKey(key) >>> this.shift
  }

  /** The first owner of a key; undefined while the ring is empty. @throws GyreError `BAD_KEY` */
  owner(key: RingKey): string | undefined {
    return this.names[this.held[this.slotOf(key) * this.stride]]
  }

  /**
   * The first owner of a slot; undefined while the ring is empty.
   * @throws GyreError `BAD_KEY` if there is no such slot
   */
  ownerOfSlot(slot: number): string | undefined {
    this.checkSlot(slot)
    return this.names[this.held[slot * this.stride]]
  }

  /**
   * The ids of at most `count` owners of a key: the first owner, then its replicas, best first. Fewer if
   * the ring has fewer members. Replicas are in other zones if possible, then on other hosts.
   * @throws GyreError `BAD_KEY`
   */
  owners(key: RingKey, count: number = this.replicas): string[] {
    return this.ownersOfSlot(this.slotOf(key), count)
  }

  /**
   * As `owners`, for a slot.
   * @throws GyreError `BAD_KEY` if there is no such slot
   */
  ownersOfSlot(slot: number, count: number = this.replicas): string[] {
    this.checkSlot(slot)
    const base = slot * this.stride
    const kept = this.held.subarray(base, base + this.stride)
    const handles =
      count <= this.stride || this.changing
        ? kept.subarray(0, count)
        : holdersOf(this.ranking, slot, kept[0], count)
    const names = Array.from(handles, (handle) => this.names[handle])
    return names.filter((name) => name !== undefined)
  }

  /**
   * The member that takes over a slot whose owner has left the ring: the first replica that this owner
   * had. `gone` is where the owner was. Undefined while the ring is empty.
   * @throws GyreError `BAD_KEY` if there is no such slot
   */
  heirOfSlot(
    slot: number,
    gone: { readonly zone?: string; readonly host?: string } = {},
  ): string | undefined {
    this.checkSlot(slot)
    if (this.changing) return undefined
    return this.names[successorOf(this.ranking, slot, { zone: gone.zone, host: gone.host })]
  }

  /** How many slots each member owns. */
  loads(): Map<string, number> {
    const shown = this.names.filter((id) => id !== undefined)
    const loads = new Map(shown.sort().map((id) => [id, 0]))
    for (let slot = 0; slot < this.slots; slot++) {
      const id = this.names[this.held[slot * this.stride]]
      if (id !== undefined) loads.set(id, (loads.get(id) as number) + 1)
    }
    return loads
  }

  /** A copy of the present owners, for `diff`. */
  assignment(): Assignment {
    const owners = Array.from({ length: this.slots }, (_, slot) => {
      return this.names[this.held[slot * this.stride]]
    })
    return { owners }
  }

  /**
   * Computes which slots a change would move, and the load afterwards. Does not change the ring.
   * @throws GyreError `BAD_OPTION` as `update`, and for ids in `remove` or `weights` that are not in the
   *   ring
   */
  plan(change: PlannedChange): Plan {
    checkOptionNames(CHANGE_NAMES, change)
    const { add = [], remove = [], weights = {} } = change
    if (!Array.isArray(remove))
      throw bad(`remove: expected a list of ids, got ${formatValue(remove)}`)
    for (const id of [...remove, ...Object.keys(weights)]) {
      if (!this.present.has(id)) throw bad(`expected a member of the ring, got ${id}`)
    }
    const members = [...this.present.values()]
      .filter(({ member }) => !remove.includes(member.id))
      .map(({ member }) => withWeight(member, weights[member.id]))
    const after = this.clone()
    after.update([...members, ...add])
    return { moves: diff(this.assignment(), after.assignment()), loads: after.loads() }
  }

  private clone(): Ring {
    const copy = new Ring(this.options, this.ranking.clone())
    for (const [id, entry] of this.present) copy.present.set(id, entry)
    copy.held = this.held
    copy.names = this.names
    return copy
  }

  /** Computes the owners anew, then replaces all of them at once. */
  private *assign(): Generator<void, void> {
    const { ranking, slots, stride } = this
    const limits = capacities(ranking.contenders, slots, this.loadBound)
    const firsts = yield* new BoundedLoadMatcher({ ranking }, { slots, limits }).run(SLICE_SLOTS)
    const names: (string | undefined)[] = []
    for (const [id, { handle }] of this.present) names[handle] = id
    assert(
      this.present.size === 0 || firsts.every((handle) => names[handle] !== undefined),
      'an owner for each slot',
    )
    let held = firsts
    if (stride > 1) {
      held = this.held.slice()
      yield* this.slices((from, to) => {
        for (let slot = from; slot < to; slot++) {
          const at = slot * stride
          if (!ranking.takeChanged(slot) && held[at] === firsts[slot]) continue
          const holders = holdersOf(ranking, slot, firsts[slot], stride)
          held.fill(NO_HANDLE, at, at + stride).set(holders, at)
        }
      })
    }
    this.held = held
    this.names = names
  }

  private *slices(work: (from: number, to: number) => void): Generator<void, void> {
    for (let from = 0; from < this.slots; from += SLICE_SLOTS) {
      work(from, Math.min(this.slots, from + SLICE_SLOTS))
      if (from + SLICE_SLOTS < this.slots) yield
    }
  }

  private wanted(members: Iterable<RingMember>): Map<string, RingMember> {
    const wanted = new Map<string, RingMember>()
    for (const member of members) {
      checkRingMember(member)
      const { id, weight = 1, zone, host } = member
      if (wanted.has(id)) throw bad(`expected distinct ids, got ${JSON.stringify(id)} twice`)
      wanted.set(id, { id, weight, zone, host })
    }
    for (const [id, { weight }] of wanted) if (weight === 0) wanted.delete(id)
    if (wanted.size <= MAX_CONTENDERS) return wanted
    throw bad(`expected at most ${MAX_CONTENDERS} members, got ${wanted.size}`)
  }

  private checkSlot(slot: number): void {
    if (Number.isInteger(slot) && slot >= 0 && slot < this.slots) return
    throw new GyreError('BAD_KEY', `expected a slot in 0…${this.slots - 1}, got ${slot}`)
  }
}

function isSame(one: RingMember, other: RingMember | undefined): boolean {
  return one.weight === other?.weight && one.zone === other?.zone && one.host === other?.host
}

function withWeight({ id, weight, zone, host }: RingMember, other: number | undefined): RingMember {
  return { id, weight: other ?? weight, zone, host }
}

/** The first owner of each slot at one moment; undefined if the ring was empty. */
export interface Assignment {
  readonly owners: readonly (string | undefined)[]
}

/** A slot that changed hands. */
export interface Move {
  readonly slot: number
  readonly from: string | undefined
  readonly to: string | undefined
}

/**
 * The exact slots whose first owner differs, in ascending order. Both assignments must have the
 * same number of slots.
 */
export function diff(before: Assignment, after: Assignment): Move[] {
  const moves: Move[] = []
  before.owners.forEach((from, slot) => {
    const to = after.owners[slot]
    if (from !== to) moves.push({ slot, from, to })
  })
  return moves
}

/**
 * The contenders that hold a slot: its first owner, then replicas by rank. Replicas are taken from zones
 * that do not have the slot yet, then from other hosts, then from anywhere.
 */
function holdersOf(
  ranking: Pick<Ranking, 'contenders' | 'size' | 'at'>,
  slot: number,
  first: Handle,
  count: number,
): Handle[] {
  if (first === NO_HANDLE) return []
  const most = Math.min(count, ranking.size)
  const chosen = [first]
  const owner = ranking.contenders[first] as Contender
  return fill(ranking, slot, most, chosen, [owner])
}

/**
 * The contender that takes over a slot after its owner has left the ring: that owner's first replica.
 * `gone` is where the owner was. `NOBODY` if the ring is empty.
 */
function successorOf(
  ranking: Pick<Ranking, 'contenders' | 'size' | 'at'>,
  slot: number,
  gone: Pick<Contender, 'zone' | 'host'>,
): Handle {
  if (ranking.size === 0) return NO_HANDLE
  return fill(ranking, slot, 1, [], [gone])[0]
}

type Place = Pick<Contender, 'zone' | 'host'>

function fill(
  ranking: Pick<Ranking, 'contenders' | 'size' | 'at'>,
  slot: number,
  most: number,
  chosen: Handle[],
  places: Place[],
): Handle[] {
  const passes = [
    (who: Place) => places.every((at) => differ(who.zone, at.zone) && differ(who.host, at.host)),
    (who: Place) => places.every((at) => differ(who.host, at.host)),
    () => true,
  ]
  for (const fits of passes) {
    for (let rank = 0; chosen.length < most && rank < ranking.size; rank++) {
      const handle = ranking.at(slot, rank)
      const who = ranking.contenders[handle] as Contender
      if (chosen.includes(handle) || !fits(who)) continue
      chosen.push(handle)
      places.push(who)
    }
  }
  return chosen
}

/** An unknown zone or host counts as different from all others. */
function differ(one: string | undefined, other: string | undefined): boolean {
  return one === undefined || one !== other
}
