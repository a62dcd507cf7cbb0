import { IntegerMap } from '../../base/integer-map.js'

/** The ticket of a request for which a leave does not wait. */
const UNTRACKED = 0
/** The ticket of a request that is only counted, which is cheaper than storing it. */
const COUNTED = -1

/** The requests that this member has sent, and for which its leave waits. */
export class OwnRequests {
  private readonly conditions = new IntegerMap<() => boolean>()
  private count = 0
  private lastTicket = 0
  private phase: 'tracking' | 'leaving' | 'abandoned' = 'tracking'

  get isAwaited(): boolean {
    const { conditions } = this
    if (this.phase === 'abandoned') return false
    return this.count > 0 || conditions.keys().some((ticket) => conditions.get(ticket)?.())
  }

  /** Makes a leave wait until `untrack` receives the returned ticket, or until `isAwaited` returns false. */
  track(isAwaited?: () => boolean): number {
    if (this.phase !== 'tracking') return UNTRACKED
    if (isAwaited === undefined) {
      this.count++
      return COUNTED
    }
    this.conditions.add(++this.lastTicket, isAwaited)
    return this.lastTicket
  }

  untrack(ticket: number): void {
    if (ticket === COUNTED) this.count--
    else if (ticket !== UNTRACKED) this.conditions.delete(ticket)
  }

  /** Makes a leave wait for a response, and returns the same promise. */
  follow<T>(response: Promise<T>): Promise<T> {
    if (this.track() === COUNTED) response.then(this.uncount, this.uncount)
    return response
  }

  private readonly uncount = (): void => this.untrack(COUNTED)

  /** Called when the leave starts, because a steady load would otherwise prolong the leave until its limit. */
  ignoreLaterRequests(): void {
    if (this.phase === 'tracking') this.phase = 'leaving'
  }

  /** Called when the requests have missed the deadline of a shutdown. */
  abandon(): void {
    this.phase = 'abandoned'
  }
}
