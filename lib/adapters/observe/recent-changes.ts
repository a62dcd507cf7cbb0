import type { Member } from '../../index.js'

/** Upper bounds on the changes that are kept, and on their age. */
const MAX_CHANGES = 200
const RETENTION_MS = 3_600_000

/** Change that this member has seen, for those who come later. */
export interface PastChange {
  /** Rises by one with each change. */
  readonly number: number
  readonly at: string
  /** With `forgotten`: a faulty member counts as left, because an operator has said so. */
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
  /** With `back`: how long it was faulty, or had left. */
  readonly awayMs?: number
  /** With `weight`: the new one; 0: it was drained. */
  readonly weight?: number
}

/** Answer to those who ask for the last changes. */
interface ChangesResponse {
  /** The time from which on all changes are there. */
  readonly since: string
  /** Number of the last change. */
  readonly last: number
  readonly changes: readonly PastChange[]
}

/** A member, as it was when it changed last. */
interface LastSeen {
  readonly weight: number
  /** When it became faulty or left; undefined: it lives, or was gone before we looked. */
  readonly goneAt: number | undefined
}

/** Keeps the changes of the last hour. */
export class MembershipHistory {
  /** The time from which on all changes are kept. */
  private since = new Date(Date.now()).toISOString()
  private readonly retained: PastChange[] = []
  private readonly seen: Map<string, LastSeen>
  private count = 0

  constructor(members: readonly Member[]) {
    this.seen = new Map(members.map(({ id, weight }) => [id, { weight, goneAt: undefined }]))
  }

  /** Adds the change of a member, if people want to know of it. */
  recordMember({ id, state, weight }: Member, was: string): void {
    const before = this.seen.get(id)
    const [isGone, wasGone] = [state, was].map((one) => one === 'faulty' || one === 'left')
    const goneAt = wasGone ? before?.goneAt : Date.now()
    this.seen.set(id, { weight, goneAt: isGone ? goneAt : undefined })
    if (was === 'absent') {
      // One that was dead before we heard of it has not died now.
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

  /** Reads the changes of the last hour behind the one of this number, the oldest first. */
  after(number: number): ChangesResponse {
    const from = new Date(Date.now() - RETENTION_MS).toISOString()
    const changes = this.retained.filter((one) => one.number > number && one.at >= from)
    return { since: this.since > from ? this.since : from, last: this.count, changes }
  }
}
