import {
  OwnershipProtocol,
  type OwnershipHost,
  type OwnershipOptions,
  type RingMessage,
  type RingView,
  type SlotWork,
  type Term,
} from '../../../lib/rings/ownership/index.js'
import { AVAILABLE_OPTIONS, IDS, OPTIONS, STEP_MS } from './ownership-state.js'
import type { Bounds, Id, Situation, State } from './ownership-state.js'
import type { Model, Move } from './search.js'
import { copyOf, hashOf, type Shared } from './snapshot.js'
import { ModelCheckingEnvironment } from './model-checking-environment.js'

/**
 * The number of fault-free time steps after which `a` owns the slot and is about to hand it off to
 * `b`.
 */
const WARM_UP_STEPS = 14
/** The number of time steps between a placement change and the start of the planned handoff. */
const PLACEMENT_DELAY_STEPS = 3
/**
 * The kinds of messages that never grant ownership of the slot in `majority` mode. The search delivers these
 * messages immediately. Exploring every order of delivery would multiply the number of states by
 * about 100. In a withdrawal and after a partition, these messages keep their order too, but can be lost.
 */
const INFORMATIONAL_KINDS: readonly RingMessage['kind'][] = ['claims', 'digest', 'taken']
/**
 * The fields with which `BulkRenewals` counts granted rounds. The count has no effect until it
 * reaches 20, and no search is long enough for that, so states that differ only in these fields
 * behave identically.
 */
const INERT_FIELDS: ReadonlySet<string> = new Set(['lastRound', 'grantedRounds'])

/** The term of the slot in the previous generation. */
const INHERITED_TERM: Term = 1n << 40n
/** How long the partition of the situation `partition` lasts. */
const PARTITION_MS = 30_000
/** The member that starts with the slot's state, in the situations that must keep that state. */
const FIRST_CARRIERS: Partial<Record<Situation, Id[]>> = {
  generation: ['c'],
  withdrawal: ['a'],
  deferral: ['a'],
}

/**
 * A model of three members and one slot in a `Situation`, for use in an exhaustive search. Messages can
 * be delayed, lost or duplicated. In `majority` mode, a member can also crash or be partitioned.
 * In `available` mode, a partition can heal.
 * The model runs the production code in lib/rings/ownership.
 */
export class OwnershipModel implements Model<State> {
  readonly start: State
  private readonly shared: Shared = new WeakSet()
  private readonly hashes = new WeakMap<OwnershipProtocol, number>()
  private readonly environment = new ModelCheckingEnvironment()
  private readonly hosts: Record<Id, OwnershipHost & SlotWork>
  private readonly views: Record<Id, RingView>
  private readonly options: OwnershipOptions
  private readonly situation: Situation

  constructor(bounds: Bounds, situation: Situation = 'handoff') {
    const { environment } = this
    this.situation = situation
    this.options = ['handoff', 'deferral'].includes(situation) ? OPTIONS : AVAILABLE_OPTIONS
    this.hosts = {
      a: environment.hostOf('a'),
      b: environment.hostOf('b'),
      c: environment.hostOf('c'),
    }
    this.views = {
      a: environment.viewOf('a', situation),
      b: environment.viewOf('b', situation),
      c: environment.viewOf('c', situation),
    }
    for (const shared of [
      ...Object.values(this.hosts),
      ...Object.values(this.views),
      this.options,
    ]) {
      this.shared.add(shared)
    }
    const state: State = {
      now: 0,
      members: {} as Record<Id, OwnershipProtocol>,
      dueAt: { a: -1, b: -1, c: -1 },
      messages: [],
      pendingHooks: [],
      moved: false,
      unaware: situation === 'opening' ? ['a', 'b'] : [],
      unheard: [],
      carriers: FIRST_CARRIERS[situation],
      deferring: '',
      withdrawal: 'none',
      gone: '',
      cutOff: '',
      returning: '',
      apart: [],
      patient: [],
      users: [],
      usurper: '',
      remaining: { steps: 0, lost: 0, doubled: 0, late: 0, disasters: 0, stuck: 0 },
      boots: 1,
      lastTerm: 0n,
    }
    for (const id of IDS) this.boot(state, id, situation === 'generation' && id === 'c')
    if (situation !== 'opening' && situation !== 'generation') this.warmUp(state, situation)
    if (situation === 'return') this.handOffAndRestart(state)
    // A partition or a crash may lose the state, and in `available` mode may give the slot two owners.
    state.remaining = { stuck: 0, ...bounds, ...(situation !== 'handoff' && { disasters: 0 }) }
    this.start = state
  }

  /**
   * Copies the state. Members are shared between the copies until `input` changes one (copy on
   * write).
   */
  copy(state: State): State {
    return {
      ...state,
      members: { ...state.members },
      dueAt: { ...state.dueAt },
      messages: [...state.messages],
      pendingHooks: [...state.pendingHooks],
      remaining: { ...state.remaining },
    }
  }

  hash(state: State): number {
    const members = IDS.map((id) => this.hashOfMember(state.members[id]))
    return hashOf({ ...state, members }, this.shared)
  }

  /** Yields every transition that is possible from this state. */
  *moves(state: State): Generator<Move<State>> {
    const { messages, pendingHooks, remaining, dueAt, deferring, gone, cutOff, now } = state
    if (this.situation === 'partition' && state.returning === '') return yield* this.partitions()
    const updateIndex = messages.findIndex(({ message }) =>
      INFORMATIONAL_KINDS.includes(message.kind),
    )
    const isMajority = this.options.mode === 'majority'
    if (updateIndex >= 0 && (isMajority || state.withdrawal !== 'none' || state.returning !== '')) {
      yield ['an ownership update arrives', (next) => this.deliver(next, updateIndex, true)]
      if (!isMajority && remaining.lost > 0)
        yield ['an ownership update is lost', (next) => this.lose(next, updateIndex)]
      return
    }
    const first = messages.filter((one, i) => {
      return messages.findIndex(({ from, to }) => from === one.from && to === one.to) === i
    })
    for (const inFlight of first) {
      const name = `${inFlight.message.kind} ${inFlight.from} → ${inFlight.to}`
      yield [`${name} arrives`, (next) => this.deliver(next, messages.indexOf(inFlight), true)]
      if (remaining.lost > 0)
        yield [`${name} is lost`, (next) => this.lose(next, messages.indexOf(inFlight))]
      if (remaining.late > 0 && inFlight.dueAt <= now) {
        yield [`${name} is delayed`, (next) => this.delay(next, messages.indexOf(inFlight))]
      }
      if (remaining.doubled > 0) {
        yield [
          `${name} arrives and is duplicated`,
          (next) => this.duplicate(next, messages.indexOf(inFlight)),
        ]
      }
    }
    for (const [i, { who, what }] of pendingHooks.entries()) {
      yield [`${who} has ${what}`, (next) => this.finish(next, i)]
      if (what === 'drained' && remaining.stuck > 0)
        yield [`${who} cannot send the state`, (next) => this.defer(next, i)]
    }
    if (deferring)
      yield [`${deferring} retries its handoff`, (next) => this.resume(next, deferring)]
    if (state.withdrawal === 'hands-off' && !state.members.a.heldSlots.has(0))
      yield ['a clears the flag of its withdrawal', (next) => this.finishWithdrawal(next)]
    // If several members have a tick due at the same time, they tick in a fixed order. Messages can
    // still arrive before, between and after those ticks.
    const ticking = IDS.find((id) => dueAt[id] >= 0 && dueAt[id] <= now)
    if (ticking) yield [`${ticking} ticks`, (next) => this.tick(next, ticking)]
    for (const id of state.unaware)
      yield [`${id} learns that c has opened the ring`, (next) => this.inform(next, id)]
    for (const id of state.apart)
      yield [`${id} learns that the partition has healed`, (next) => this.reunite(next, id)]
    const lost = IDS.find((id) => cutOff === id || dueAt[id] < 0)
    if (lost && gone !== lost)
      yield [`the other members declare ${lost} faulty`, (next) => this.markGone(next, lost)]
    for (const id of IDS) {
      if (dueAt[id] < 0) yield [`${id} restarts`, (next) => this.boot(next, id)]
      else if (remaining.disasters > 0) {
        yield [`${id} is partitioned`, (next) => this.cut(next, id)]
        yield [`${id} crashes`, (next) => this.crash(next, id)]
      }
    }
    const isWaiting = messages.some((inFlight) => inFlight.dueAt <= now)
    if (remaining.steps > 0 && !isWaiting && !ticking)
      yield ['time passes', (next) => this.advanceTime(next)]
  }

  /**
   * Checks that at most one member acts as the slot's owner (R8), that the ownership term never
   * decreases (R7), and that the slot stays with its state.
   */
  broken(state: State): string | undefined {
    if (this.situation === 'partition') return this.brokenVerdict(state)
    const acting = IDS.filter((id) => {
      const { heldSlots } = state.members[id]
      const held = heldSlots.get(0)
      return state.dueAt[id] >= 0 && held && state.members[id].check(state.now, 0, held.term)
    })
    if (acting.length > 1) return `R8: ${acting.join(' and ')} both act as the owner of the slot`
    const [owner] = acting
    if (owner && state.carriers?.includes(owner) === false)
      return `${owner} owns the slot without its state`
    if (state.deferring && state.members[state.deferring].destination(0) !== undefined)
      return `${state.deferring} plans a handoff that it has deferred`
    const term = owner && state.members[owner].heldSlots.get(0)?.term
    if (term === undefined) return undefined
    if (term < state.lastTerm)
      return `R7: ${owner} owns the slot with ownership term ${term}, which is lower than the earlier term ${state.lastTerm}`
    state.lastTerm = term
    return undefined
  }

  /** Checks that both owners agree on the copy that remains, and that this is the right copy. */
  private brokenVerdict(state: State): string | undefined {
    if (state.usurper) return `${state.usurper} outbids the copy that must remain`
    if (state.carriers?.length === 0) return 'the copy that must remain is discarded'
    return undefined
  }

  /** Yields every partition that gives the slot a second owner, with every choice of used copies. */
  private *partitions(): Generator<Move<State>> {
    for (const [returning, heir] of [
      ['a', 'b'],
      ['c', 'c'],
    ] as const) {
      for (const users of [[], ['a'], [heir], ['a', heir]] as Id[][]) {
        const name = `${returning} is partitioned, and [${users}] serve requests`
        yield [name, (next) => this.partition(next, returning, heir, users)]
      }
    }
  }

  /** An absent owner loses its slot if the heir has used it, whereas an owner that was not absent loses nothing. */
  private partition(state: State, returning: Id, heir: Id, users: readonly Id[]): void {
    Object.assign(state, { returning, cutOff: returning, apart: IDS })
    state.now += PARTITION_MS
    this.notifyMembersChanged(state, IDS)
    this.runStep(state)
    if (!state.members[heir].heldSlots.has(0)) throw new Error(`${heir} has not taken the slot`)
    state.carriers = [returning === 'a' && users.includes(heir) ? heir : 'a']
    Object.assign(state, { users, cutOff: '' })
  }

  private reunite(state: State, id: Id): void {
    state.apart = state.apart.filter((other) => other !== id)
    this.notifyMembersChanged(state, [id])
  }

  private deliver(state: State, at: number, removes: boolean): void {
    const { to, from, message } = state.messages[at]
    if (removes) state.messages.splice(at, 1)
    this.input(state, to, (one) => one.receive(state.now, from, message))
  }

  private lose(state: State, at: number): void {
    state.remaining.lost--
    state.messages.splice(at, 1)
  }

  private delay(state: State, at: number): void {
    state.remaining.late--
    state.messages[at] = { ...state.messages[at], dueAt: state.now + STEP_MS }
  }

  private duplicate(state: State, at: number): void {
    state.remaining.doubled--
    this.deliver(state, at, false)
  }

  private finish(state: State, at: number): void {
    const [{ who, what, from, move }] = state.pendingHooks.splice(at, 1)
    if (what === 'drained' && state.carriers?.includes(who)) state.carriers = [who, from as Id]
    this.input(state, who, (one) => {
      return what === 'prepared'
        ? one.prepared(state.now, from, move)
        : one.drained(state.now, move, [0])
    })
  }

  /** Finishes a drain as `SlotDrainer` does if the state has not been sent. */
  private defer(state: State, at: number): void {
    const [{ who, move }] = state.pendingHooks.splice(at, 1)
    state.remaining.stuck--
    state.deferring = who
    this.input(state, who, (one) => {
      one.deferHandoffs([0])
      one.restartHandoffs([0])
      return one.drained(state.now, move, [0])
    })
  }

  private resume(state: State, id: Id): void {
    state.deferring = ''
    this.input(state, id, (one) => one.resumeHandoffs(state.now, [0]))
  }

  private finishWithdrawal(state: State): void {
    state.withdrawal = 'finished'
    this.notifyMembersChanged(state, IDS)
  }

  private tick(state: State, id: Id): void {
    this.input(state, id, (one) => one.tick(state.now))
  }

  private markGone(state: State, lost: Id): void {
    state.gone = lost
    this.notifyMembersChanged(
      state,
      IDS.filter((id) => id !== lost),
    )
  }

  private inform(state: State, id: Id): void {
    state.unaware = state.unaware.filter((other) => other !== id)
    this.notifyMembersChanged(state, [id])
  }

  private notifyMembersChanged(state: State, ids: readonly Id[]): void {
    for (const id of ids) {
      if (state.dueAt[id] >= 0) this.input(state, id, (one) => one.membersChanged(state.now))
    }
  }

  private cut(state: State, id: Id): void {
    state.remaining.disasters--
    state.cutOff = id
    this.isolate(state, id)
  }

  /** Drops all in-flight messages from and to the member. */
  private isolate(state: State, id: Id): void {
    state.messages = state.messages.filter(({ from, to }) => from !== id && to !== id)
  }

  private crash(state: State, id: Id): void {
    state.remaining.disasters--
    state.dueAt[id] = -1
    state.pendingHooks = state.pendingHooks.filter(({ who }) => who !== id)
    this.isolate(state, id)
  }

  private advanceTime(state: State): void {
    state.remaining.steps--
    state.now += STEP_MS
  }

  /**
   * Starts the member as a new process, which has no record of the slots it owned or the votes it
   * granted.
   */
  private boot(state: State, id: Id, inherits = false): void {
    state.boots++
    this.environment.state = state
    const own = { id, incarnation: state.boots, slots: 1, options: this.options }
    const host = this.hosts[id]
    const parts = { host, work: host, view: this.views[id] }
    state.members[id] = new OwnershipProtocol({ ...parts, ...own, now: state.now })
    if (inherits) state.members[id].inherit([{ slot: 0, term: INHERITED_TERM }])
    state.dueAt[id] = state.now
    if (state.gone === id) state.gone = ''
    this.notifyMembersChanged(state, IDS)
  }

  private hashOfMember(member: OwnershipProtocol): number {
    const known = this.hashes.get(member)
    if (known !== undefined) return known
    const hash = hashOf(member, this.shared, INERT_FIELDS)
    this.hashes.set(member, hash)
    return hash
  }

  private input(state: State, id: Id, run: (one: OwnershipProtocol) => number): void {
    this.environment.state = state
    const { toSelf } = this.environment
    const member = copyOf(state.members[id], this.shared)
    state.members[id] = member
    let dueAt = run(member)
    // Messages that a member sends to itself are delivered immediately.
    for (let message = toSelf.shift(); message; message = toSelf.shift()) {
      dueAt = member.receive(state.now, id, message)
    }
    // Round up to a whole step, because the model does not distinguish times within a step.
    state.dueAt[id] = Math.ceil(dueAt / STEP_MS) * STEP_MS
  }

  /** Completes the handoff without the knowledge of `c`, and restarts `a`, on which the slot is placed again. */
  private handOffAndRestart(state: State): void {
    state.unheard = ['a', 'b']
    while (!state.members.b.heldSlots.has(0)) {
      state.now += STEP_MS
      for (const id of IDS) if (state.dueAt[id] <= state.now) this.tick(state, id)
      while (state.messages.length + state.pendingHooks.length > 0) {
        if (state.messages.length > 0) this.deliver(state, 0, true)
        else this.finish(state, 0)
      }
    }
    state.unheard = ['b']
    state.moved = false
    this.boot(state, 'a')
  }

  /** Runs the ticks that are due, and delivers all messages. */
  private runStep(state: State): void {
    for (const id of IDS) if (state.dueAt[id] <= state.now) this.tick(state, id)
    while (state.messages.length > 0) this.deliver(state, 0, true)
  }

  /** Runs the members without faults until the handoff is about to begin. */
  private warmUp(state: State, situation: Situation): void {
    for (let step = 0; step < WARM_UP_STEPS; step++) {
      this.runStep(state)
      if (step === WARM_UP_STEPS - PLACEMENT_DELAY_STEPS && situation !== 'partition') {
        state.moved = true
        if (situation === 'withdrawal') state.withdrawal = 'hands-off'
        this.notifyMembersChanged(state, IDS)
      }
      if (step < WARM_UP_STEPS - 1) state.now += STEP_MS
    }
  }
}
