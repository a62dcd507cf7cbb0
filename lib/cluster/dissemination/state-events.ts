import type { EventNotifier } from '../../runtime/index.js'
import type { SharedStateStore, StateChange } from '../../state/index.js'
import { type Member, isLiveMember } from '../members/member.js'

/**
 * Why the listeners believe that a member has no entries: the member is not live, or it has
 * returned as a new process while the replica still contains the entries of its predecessor.
 */
type Absence = 'departed' | 'restarted'

/**
 * Emits the `state` events, so that a listener that applies them holds the entries of the live
 * members. The replica of a departed member is retained, because the member may return with the same
 * entries, and would not send them again.
 */
export class StateEvents {
  private readonly states: SharedStateStore
  private readonly notifier: Pick<EventNotifier, 'emit' | 'enqueue'>
  private readonly absences = new Map<string, Absence>()

  constructor(states: SharedStateStore, notifier: Pick<EventNotifier, 'emit' | 'enqueue'>) {
    this.states = states
    this.notifier = notifier
  }

  /** Reports the changes that an update has made to the replica of `owner`. */
  merged(owner: string, changes: readonly StateChange[]): void {
    const absence = this.absences.get(owner)
    for (const change of changes) {
      this.emit(change)
      // A member's last update can arrive after its departure.
      const isLate = absence === 'departed' && change.value !== undefined
      if (isLate) this.emit({ ...change, value: undefined, reason: 'departed' })
    }
    if (absence !== 'restarted') return
    this.absences.delete(owner)
    const changed = new Set(changes.map(({ key }) => key))
    for (const [key, value] of this.entriesOf(owner)) {
      if (!changed.has(key)) this.emit({ owner, key, value, reason: 'returned' })
    }
  }

  /** Reports the entries of another member that has departed or returned. */
  follow(member: Member, before: Member | undefined): void {
    const isLive = isLiveMember(member)
    if (before !== undefined && isLive === isLiveMember(before)) return
    if (!isLive) this.notifier.enqueue(() => this.depart(member.id))
    else if (before !== undefined) this.notifier.enqueue(() => this.return(member, before))
  }

  /** Call this method before the replica of a forgotten member is discarded. */
  forget(owner: string): void {
    const entries = this.entriesOf(owner)
    this.notifier.enqueue(() => {
      this.depart(owner, entries)
      this.absences.delete(owner)
    })
  }

  private depart(
    owner: string,
    entries: readonly [string, Uint8Array][] = this.entriesOf(owner),
  ): void {
    const wereVisible = !this.absences.has(owner)
    this.absences.set(owner, 'departed')
    if (!wereVisible) return
    for (const [key] of entries) this.emit({ owner, key, value: undefined, reason: 'departed' })
  }

  private return({ id: owner, instance }: Member, before: Member): void {
    // The run number of a process does not exceed its incarnation.
    const run = this.states.of(owner)?.run ?? Infinity
    if (instance !== before.instance && run <= before.incarnation) {
      this.absences.set(owner, 'restarted')
      return
    }
    this.absences.delete(owner)
    for (const [key, value] of this.entriesOf(owner)) {
      this.emit({ owner, key, value, reason: 'returned' })
    }
  }

  private entriesOf(owner: string): [key: string, value: Uint8Array][] {
    return [...(this.states.of(owner)?.entries() ?? [])]
  }

  private emit(change: StateChange): void {
    this.notifier.emit('state', { ...change, value: change.value && Uint8Array.from(change.value) })
  }
}
