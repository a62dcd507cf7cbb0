import type { Runtime } from '../../runtime/index.js'
import { type CallOptions, badOption } from '../messages/message.js'
import { RingInstance } from './slots/ring-instance.js'
import { checkVoters } from './options/ring-settings.js'
import { waitForRing } from './wait-for-ring.js'

/**
 * Maximum total size of the voter ids. The old and the new list must fit into one datagram
 * together.
 */
const MAX_VOTER_ID_BYTES = 400

/**
 * Implements `ClusterRing.changeVoters` by validating the new list, queueing the change and waiting
 * for the voters to agree.
 */
export class VoterReconfigurer {
  private readonly ring: { readonly name: string; readonly closed: boolean }
  private readonly ringInstance: () => RingInstance
  private readonly runtime: Runtime
  /** Resolves once all previously requested changes have finished. */
  private last: Promise<unknown> = Promise.resolve()

  constructor(
    ring: { readonly name: string; readonly closed: boolean },
    ringInstance: () => RingInstance,
    runtime: Runtime,
  ) {
    this.ring = ring
    this.ringInstance = ringInstance
    this.runtime = runtime
  }

  change(ids: readonly string[], options: CallOptions): Promise<void> {
    const { ring, ringInstance } = this
    const of = `ring "${ring.name}"`
    if (ringInstance().ownership.voterConfig === undefined) {
      throw badOption(
        `${of}: changeVoters() requires mode "majority", and a member that is not an observer`,
      )
    }
    checkVoters(of, ids)
    const length = Buffer.byteLength(ids.join(''))
    if (length > MAX_VOTER_ID_BYTES) {
      throw badOption(
        `${of}: voters: expected member ids of at most ${MAX_VOTER_ID_BYTES} bytes in total, got ${length}`,
      )
    }
    const change = this.last.then(() => this.changeTo([...ids], options))
    this.last = change.catch(() => {})
    return change
  }

  private async changeTo(newVoters: readonly string[], options: CallOptions): Promise<void> {
    const { ring, ringInstance, runtime } = this
    const { ownershipDriver, ownership } = ringInstance()
    const voterConfig = ownership.voterConfig as NonNullable<typeof ownership.voterConfig>
    const missing = (): string => {
      const nonDurable = [...voterConfig.nonDurable].join(', ')
      const why =
        nonDurable === '' ? '' : `; set the snapshot option on these voters: ${nonDurable}`
      return `the voters to agree on the new list${why}`
    }
    ownershipDriver.changeVoters(newVoters)
    try {
      await waitForRing(ring, runtime, options, () => !voterConfig.wants(newVoters), missing)
    } finally {
      if (voterConfig.wants(newVoters)) ownershipDriver.changeVoters(undefined)
    }
  }
}
