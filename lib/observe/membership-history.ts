import type { Member } from '../index.js'

/** Limits on the number and the age of the retained changes. */
const MAX_CHANGES = 200
const RETENTION_MS = 3_600_000

/** A membership change that this member has observed, retained for clients that connect later. */
export interface PastChange {
  /** Sequence number, which increases by one with each change. */
  readonly number: number
  readonly at: string
  /**
   * The kind of change. `forgotten` means that an operator has marked a faulty member as having
   * left the cluster.
   */
  readonly what:
    | 'joined'
    | 'missing'
    | 'back'
    | 'left'
    | 'forgotten'
    | 'weight'
    | 'alone'
    | 'superseded'
    | 'closed'
  readonly member: string
  /** For a member that has come back, the time in milliseconds since it became faulty or left. */
  readonly awayMs?: number
  /** For a `weight` change, the new weight. A weight of 0 means that the member was drained. */
  readonly weight?: number
}

/** The response of the `/changes` route. */
interface ChangesResponse {
  /** The start of the period that the list covers. Earlier changes may be missing. */
  readonly since: string
  /** Sequence number of the latest change. */
  readonly last: number
  readonly changes: readonly PastChange[]
}

/** What was known about a member after its latest change. */
interface LastSeen {
  readonly weight: number
  /**
   * When the member became faulty or left. Undefined if it is alive or was already gone when first
   * seen.
   */
  readonly goneAt: number | undefined
}

/** Retains the membership changes of the last hour. */
export class MembershipHistory {
  /** The start of the period that the history covers. Earlier changes may be missing. */
  private since = new Date(Date.now()).toISOString()
  private readonly retained: PastChange[] = []
  private readonly seen: Map<string, LastSeen>
  private count = 0

  constructor(members: readonly Member[]) {
    this.seen = new Map(members.map(({ id, weight }) => [id, { weight, goneAt: undefined }]))
  }

  /** Records a member update if it is relevant to operators. */
  recordMember({ id, state, weight }: Member, was: string): void {
    const before = this.seen.get(id)
    const [isGone, wasGone] = [state, was].map((one) => one === 'faulty' || one === 'left')
    const goneAt = wasGone ? before?.goneAt : Date.now()
    this.seen.set(id, { weight, goneAt: isGone ? goneAt : undefined })
    if (was === 'absent') {
      // Do not report a failure for a member that was already faulty when it was first seen,
      // because that failure is not recent.
      if (!isGone) this.add('joined', id)
    } else if (isGone && !wasGone) this.add(state === 'left' ? 'left' : 'missing', id)
    else if (isGone && state !== was) this.add('forgotten', id)
    else if (wasGone && !isGone) {
      const awayMs = before?.goneAt === undefined ? undefined : Date.now() - before.goneAt
      this.add('back', id, { awayMs })
    } else if (!isGone && before?.weight !== weight) this.add('weight', id, { weight })
  }

  forget({ id }: Member): void {
    this.seen.delete(id)
  }

  add(what: PastChange['what'], member: string, details: Partial<PastChange> = {}): void {
    this.retained.push({
      number: ++this.count,
      at: new Date(Date.now()).toISOString(),
      what,
      member,
      ...details,
    })
    if (this.retained.length > MAX_CHANGES) this.since = (this.retained.shift() as PastChange).at
  }

  /**
   * Returns the changes with a sequence number above `number`, oldest first. Only changes from the
   * last hour are included.
   */
  after(number: number): ChangesResponse {
    const from = new Date(Date.now() - RETENTION_MS).toISOString()
    const changes = this.retained.filter((one) => one.number > number && one.at >= from)
    return { since: this.since > from ? this.since : from, last: this.count, changes }
  }
}
