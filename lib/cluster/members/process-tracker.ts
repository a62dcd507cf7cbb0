import { keepNewest } from '../../base/keep-newest.js'
import type { Survival } from '../../base/load/crash-limit.js'
import { CoalescingTimer, type EventNotifier, type Runtime } from '../../runtime/index.js'
import { type Member, isLiveMember } from './member.js'
import type { MemberRoster } from './member-roster.js'

/**
 * What is known about one process instance of a member.
 *
 * - `live`: The process is alive or suspect.
 * - `exited`: The process is faulty, and its host has closed a connection cleanly (FIN). The host
 *   has then refused a new connection, or another member has taken over the address. A firewall
 *   that resets or rejects connections does not have this effect.
 * - `left`: The process has left the cluster, or an operator has forgotten the member.
 * - `restarted`: Another process has taken over the member's id.
 * - `unknown`: The process is unreachable or has never been seen. It may still be running.
 */
export type ProcessState = 'live' | 'exited' | 'left' | 'restarted' | 'unknown'

/** The states of a process that has ended. */
export type ProcessEnd = Exclude<ProcessState, 'live' | 'unknown'>

/** How a process ended, and the incarnation that its member had at that time. */
type Ending = readonly [state: ProcessEnd, incarnation: number]
/** A member id and an instance id. */
type Process = readonly [id: string, instance: string]

/** The internal topic on which a member asks a peer how some processes have ended. */
const PROCESSES_TOPIC = 'processes'
const ENDS: readonly unknown[] = ['exited', 'left', 'restarted'] satisfies ProcessEnd[]
/** The incarnation of a forgotten member of which the forgetting member had no record. */
const UNKNOWN_INCARNATION = 0
/** The number of ended or missed processes that are remembered. Beyond it, the oldest are dropped. */
const MAX_REMEMBERED = 4_096
/** The maximum number of processes in one request. */
const MAX_ASKED = 256
/** The number of random peers that receive each request. */
const FANOUT = 3
const REQUEST_TIMEOUT_MS = 1_000
/** The delay before a request doubles from the first value to the second while nothing changes. */
const [MIN_DELAY_MS, MAX_DELAY_MS] = [10, 2_000]

interface ProcessTrackerDeps {
  readonly id: string
  readonly instance: string
  readonly runtime: Runtime
  readonly roster: Pick<MemberRoster, 'all' | 'get' | 'live' | 'sample'>
  readonly messenger: {
    readonly handlers: {
      addInternal(topic: string, handler: (body: Uint8Array) => Uint8Array): void
    }
    readonly counters: { messagesMalformed: number }
    callInternal(
      memberId: string,
      topic: string,
      body: Uint8Array,
      timeoutMs: number,
    ): Promise<Uint8Array>
  }
  readonly notifier: EventNotifier
}

/**
 * Records how the process instances of other members have ended. Only a few members observe an
 * exit, and a member that joins later observes nothing, so a member asks its peers about each
 * process that the application is interested in.
 */
export class ProcessTracker {
  private readonly deps: ProcessTrackerDeps
  /** The processes that have ended, by instance id, with the oldest first. */
  private readonly ended = new Map<string, Ending>()
  /** The incarnation at which each suspect's process was seen to exit, by member id. */
  private readonly exits = new Map<string, number>()
  /** The incarnation at which each member fell silent after a clean close, by member id. */
  private readonly disconnects = new Map<string, number>()
  /** When the host of each process last closed a connection cleanly, by instance id. */
  private readonly closes = new Map<string, number>()
  /** The member id of each process to include in the next request, by instance id. */
  private readonly wanted = new Map<string, string>()
  /** The member id of each process that `stateOf` has reported as unknown, by instance id. */
  private readonly missed = new Map<string, string>()
  /** When the latest request about itself was sent to which a member responded, by its record. */
  private readonly confirmedAt = new WeakMap<Member, number>()
  /** The instance ids of the processes with such a request in flight. */
  private readonly confirming = new Set<string>()
  private readonly timer: CoalescingTimer
  private delayMs = MIN_DELAY_MS

  constructor(deps: ProcessTrackerDeps) {
    this.deps = deps
    this.timer = new CoalescingTimer(deps.runtime, () => this.askPeers())
    deps.messenger.handlers.addInternal(PROCESSES_TOPIC, (body) => this.respond(body))
  }

  /** See `Cluster.processState`. */
  stateOf(id: string, instance: string): ProcessState {
    const member = this.deps.roster.get(id)
    if (member?.instance === instance && isLiveMember(member)) return 'live'
    const ending = this.endingOf([id, instance])
    if (ending !== undefined) return ending[0]
    if (this.wanted.size < MAX_ASKED) this.wanted.set(instance, id)
    keepNewest(this.missed.set(instance, id), MAX_REMEMBERED)
    this.timer.schedule(this.delayMs)
    return 'unknown'
  }

  /**
   * Returns whether a process is live, and has responded to a request that was sent after `since`.
   * Otherwise, sends such a request. The member list is not proof, because it lags behind a failure.
   */
  survivalOf(id: string, instance: string, since: number): Survival {
    const state = this.stateOf(id, instance)
    if (state !== 'live') return state === 'unknown' ? 'unknown' : 'ended'
    const member = this.deps.roster.get(id) as Member
    if ((this.confirmedAt.get(member) ?? -Infinity) > since) return 'survived'
    if (!this.confirming.has(instance)) void this.confirm(member, instance)
    return 'unknown'
  }

  /** Returns whether a member's latest process is known to have ended, or cannot be identified. */
  hasEnded(id: string): boolean {
    const instance = this.deps.roster.get(id)?.instance
    return instance === undefined || this.ended.has(instance)
  }

  /** Returns the faulty members of a ring whose processes may still be running. */
  lostMembers(ring: string): Member[] {
    const { id: self, roster } = this.deps
    // A predecessor at this member's own address can never respond.
    const own = roster.get(self)?.endpoint
    return roster
      .all()
      .filter(
        ({ id, state, endpoint }) => state === 'faulty' && endpoint !== own && !this.hasEnded(id),
      )
      .filter(({ rings }) => rings.some(({ name }) => name === ring))
  }

  /** See `Cluster.disconnectedAt`. */
  closedAt(instance: string): number | undefined {
    return this.closes.get(instance)
  }

  /** Records that a member's host has closed a connection cleanly. */
  sawClose(id: string): void {
    const instance = this.deps.roster.get(id)?.instance
    if (instance !== undefined)
      keepNewest(this.closes.set(instance, this.deps.runtime.now()), MAX_REMEMBERED)
  }

  /** Returns the instances of a member that `stateOf` has reported as unknown. */
  missedInstances(id: string): string[] {
    return [...this.missed].filter(([, of]) => of === id).map(([instance]) => instance)
  }

  /**
   * Records that an operator has forgotten a member of which this member has no record. The peers
   * learn of it when they ask, and accept it unless they see the process as live.
   */
  forget(id: string): void {
    for (const instance of this.missedInstances(id))
      this.end([id, instance], ['left', UNKNOWN_INCARNATION])
    this.deps.notifier.flush(() => {})
  }

  /**
   * Records that a member's host has closed a connection cleanly and refused the next one. The exit
   * counts only once the member is faulty, because a restarting proxy looks the same, and the member
   * then refutes the suspicion under a higher incarnation.
   */
  sawExit(id: string, incarnation: number): void {
    const member = this.deps.roster.get(id)
    if (member?.state !== 'faulty') this.exits.set(id, incarnation)
    else if (member.incarnation === incarnation) {
      this.end([id, member.instance as string], ['exited', incarnation])
    }
  }

  /**
   * Records that a member's host has closed a connection cleanly, and that the member has not
   * responded since. If a supervisor restarts the process quickly, no connection is ever refused. A
   * different member at the same address then proves equally well that the port was released.
   */
  sawDisconnect(id: string, incarnation: number): void {
    this.disconnects.set(id, incarnation)
    const member = this.deps.roster.get(id)
    if (member?.state === 'faulty') this.endReplaced(member)
  }

  /** Handles a change of a member's record. Returns true if the member has a new process. */
  changed(member: Member, before: Member | undefined): boolean {
    const { id, instance, state, incarnation } = member
    const hasExited = this.exits.get(id) === incarnation
    if (state !== 'suspect') this.exits.delete(id)
    if (instance === undefined) return false
    if (state !== before?.state) this.delayMs = MIN_DELAY_MS
    const previous = before?.instance ?? instance
    if (previous !== instance) this.end([id, previous], ['restarted', incarnation])
    if (isLiveMember(member)) this.ended.delete(instance)
    else if (state === 'left') this.end([id, instance], ['left', incarnation])
    else if (hasExited) this.end([id, instance], ['exited', incarnation])
    // The process has had a higher incarnation since it appeared to end, so it did not end.
    else if (incarnation !== before?.incarnation) this.ended.delete(instance)
    if (this.disconnects.size > 0) this.endReplaced(member)
    return previous !== instance
  }

  stop(): void {
    this.timer.stop()
  }

  /** Ends the disconnected processes that are faulty, and whose address has a new member. */
  private endReplaced(changed: Member): void {
    const { roster } = this.deps
    for (const [id, incarnation] of this.disconnects) {
      const member = roster.get(id)
      if (
        member?.incarnation !== incarnation ||
        !member.instance ||
        this.ended.has(member.instance)
      ) {
        this.disconnects.delete(id)
      } else if (member.state === 'faulty' && member.endpoint === changed.endpoint) {
        const isReplaced = roster.live().some(({ endpoint }) => endpoint === member.endpoint)
        if (isReplaced) this.end([id, member.instance], ['exited', incarnation])
      }
    }
  }

  private endingOf([id, instance]: Process): Ending | undefined {
    const { deps } = this
    if (id !== deps.id || instance === deps.instance) return this.ended.get(instance)
    return ['restarted', (deps.roster.get(id) as Member).incarnation]
  }

  private end([id, instance]: Process, ending: Ending): void {
    const { ended } = this
    const { notifier } = this.deps
    if (ended.has(instance)) return
    keepNewest(ended.set(instance, ending), MAX_REMEMBERED)
    notifier.enqueue(() => notifier.emit('processEnded', id, instance, ending[0]))
  }

  private askPeers(): void {
    const { roster } = this.deps
    const asked = [...this.wanted].map(([instance, id]): Process => [id, instance])
    this.wanted.clear()
    this.delayMs = Math.min(MAX_DELAY_MS, 2 * this.delayMs)
    // A member knows best whether it has restarted, so it is preferred to the random peers.
    const isAsked = (peer: string): number => Number(asked.some(([id]) => id === peer))
    const peers = roster
      .sample(Infinity)
      .filter((peer) => roster.get(peer)?.instance !== undefined)
      .toSorted((one, other) => isAsked(other) - isAsked(one))
    for (const peer of new Set([...peers.slice(0, 1), ...peers.slice(1 - FANOUT)])) {
      void this.ask(peer, asked)
    }
  }

  /** A process responds with null about itself, whereas its successor reports a restart. */
  private async confirm(member: Member, instance: string): Promise<void> {
    const sentAt = this.deps.runtime.now()
    this.confirming.add(instance)
    const [ending] = await this.ask(member.id, [[member.id, instance]])
    this.confirming.delete(instance)
    if (ending === null) this.confirmedAt.set(member, sentAt)
  }

  private async ask(peer: string, asked: readonly Process[]): Promise<readonly (Ending | null)[]> {
    const { messenger, notifier, roster } = this.deps
    const body = Buffer.from(JSON.stringify(asked))
    const response = await messenger
      .callInternal(peer, PROCESSES_TOPIC, body, REQUEST_TIMEOUT_MS)
      // The next call of `stateOf` causes another request.
      .catch(() => undefined)
    if (response === undefined) return []
    const endings = this.parseList(response, isEndingOrNull)
    for (const [index, [id, instance]] of asked.entries()) {
      const ending = endings[index]
      const member = roster.get(id)
      if (!ending) continue
      const endedIn = ending[1] === UNKNOWN_INCARNATION ? Infinity : ending[1]
      const isOutdated =
        member?.instance === instance && (isLiveMember(member) || member.incarnation > endedIn)
      if (!isOutdated) this.end([id, instance], ending)
    }
    notifier.flush(() => {})
    return endings
  }

  private respond(body: Uint8Array): Uint8Array {
    const endings = this.parseList(body, isProcess).map((process) => this.endingOf(process))
    return Buffer.from(JSON.stringify(endings))
  }

  /** Parses a JSON array. A malformed array is counted and treated as empty. */
  private parseList<T>(json: Uint8Array, isItem: (item: unknown) => item is T): readonly T[] {
    try {
      const list: unknown = JSON.parse(String(Buffer.from(json)))
      if (Array.isArray(list) && list.length <= MAX_ASKED && list.every(isItem)) return list
    } catch {
      // Invalid JSON is counted in the same way as a list with invalid items.
    }
    this.deps.messenger.counters.messagesMalformed++
    return []
  }
}

function isProcess(item: unknown): item is Process {
  return Array.isArray(item) && typeof item[0] === 'string' && typeof item[1] === 'string'
}

function isEndingOrNull(item: unknown): item is Ending | null {
  return item === null || (Array.isArray(item) && ENDS.includes(item[0]) && item[1] >= 0)
}
