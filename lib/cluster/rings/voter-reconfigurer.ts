import type { Runtime } from '../../runtime/index.js'
import { type CallOptions, badOption } from '../messages/message.js'
import { RingGeneration } from './slots/ring-generation.js'
import { checkVoters } from './options/ring-settings.js'
import { waitFor } from './wait-for-ring.js'

/** Upper bound on the ids of voters together: old and new ones must fit into a datagram. */
const VOTERS_BYTES_MAX = 400

/** Replaces the voters of a ring: see `ClusterRing.changeVoters`. */
export class RingVoters {
  private readonly ring: { readonly name: string; readonly closed: boolean }
  private readonly present: () => RingGeneration
  private readonly runtime: Runtime
  /** Settles once all earlier changes that were requested here have ended. */
  private last: Promise<unknown> = Promise.resolve()

  constructor(
    ring: { readonly name: string; readonly closed: boolean },
    present: () => RingGeneration,
    runtime: Runtime,
  ) {
    this.ring = ring
    this.present = present
    this.runtime = runtime
  }

  change(ids: readonly string[], options: CallOptions): Promise<void> {
    const { ring, present } = this
    const of = `ring "${ring.name}"`
    if (present().ownership.voterConfig === undefined) {
      throw badOption(`${of}: changeVoters() requires mode "majority"`)
    }
    checkVoters(of, ids)
    const length = Buffer.byteLength(ids.join(''))
    if (length > VOTERS_BYTES_MAX) {
      throw badOption(
        `${of}: voters: expected ids of at most ${VOTERS_BYTES_MAX} bytes in total, got ${length}`,
      )
    }
    const change = this.last.then(() => this.changeTo([...ids], options))
    this.last = change.catch(() => {})
    return change
  }

  private async changeTo(wish: readonly string[], options: CallOptions): Promise<void> {
    const { ring, present, runtime } = this
    const { ownershipDriver, ownership } = present()
    const voterConfig = ownership.voterConfig as NonNullable<typeof ownership.voterConfig>
    const missing = (): string => {
      const forgetful = [...voterConfig.nonDurable].join(', ')
      const why = forgetful === '' ? '' : `; set the snapshot option on these voters: ${forgetful}`
      return `the voters to agree on the new list${why}`
    }
    ownershipDriver.changeVoters(wish)
    try {
      await waitFor(ring, runtime, options, () => !voterConfig.wants(wish), missing)
    } finally {
      if (voterConfig.wants(wish)) ownershipDriver.changeVoters(undefined)
    }
  }
}
