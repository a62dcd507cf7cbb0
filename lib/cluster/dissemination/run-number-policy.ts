import type { SwimNode } from '../../membership/core/index.js'
import type { Runtime } from '../../runtime/index.js'

/** After this time with peers, a member has received the record of any predecessor. */
const SETTLED_MS = 30_000

/**
 * The effect of a higher incarnation on the run number.
 *
 * - `unpublished`: No peer has seen the run number, so it can change without any effect.
 * - `predecessor`: An earlier process with this id may have used the run number.
 * - `unrelated`: The run number stays, because a change would discard the broadcasts in flight.
 */
export type IncarnationRise = 'unpublished' | 'predecessor' | 'unrelated'

/**
 * Decides when the run number of this process must rise to its incarnation. Peers discard the
 * broadcasts and the shared state of a run number that is not higher than that of the predecessor.
 * Both numbers start at the clock's second, so they are too low after a quick restart or a step of
 * the clock. The membership protocol then raises the incarnation above that of the predecessor,
 * which is at least the predecessor's run number.
 */
export class RunNumberPolicy {
  private readonly node: SwimNode
  private readonly runtime: Pick<Runtime, 'now'>
  private readonly periodMs: number
  private firstPeerAt: number | undefined
  /** This member's announcement in its previous incarnation, and its count of refutations. */
  private previous: Announcement

  constructor(node: SwimNode, runtime: Pick<Runtime, 'now'>, periodMs: number) {
    this.node = node
    this.runtime = runtime
    this.periodMs = periodMs
    this.previous = announcementOf(node)
  }

  metPeer(): void {
    this.firstPeerAt ??= this.runtime.now()
  }

  /** Classifies a rise of this member's incarnation by `step`. */
  classify(step: number): IncarnationRise {
    const { previous } = this
    const current = (this.previous = announcementOf(this.node))
    if (this.firstPeerAt === undefined) return 'unpublished'
    const ageMs = this.runtime.now() - this.firstPeerAt
    if (ageMs > SETTLED_MS) return 'unrelated'
    if (step > 1) return 'predecessor'
    const isOwnChange =
      current.degraded !== previous.degraded || !current.meta.equals(previous.meta)
    // Peers need a protocol period to suspect this process, so an earlier accusation is older.
    const isRefutation = current.refutations > previous.refutations && ageMs >= this.periodMs
    return isOwnChange || isRefutation ? 'unrelated' : 'predecessor'
  }
}

interface Announcement {
  readonly meta: Buffer
  readonly degraded: boolean
  readonly refutations: number
}

function announcementOf({ table, self, counters }: SwimNode): Announcement {
  const { refutations } = counters
  return { meta: Buffer.from(table.meta(self)), degraded: table.degraded(self), refutations }
}
