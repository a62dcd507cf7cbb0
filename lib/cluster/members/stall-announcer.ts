import {
  ALIVE,
  encodeAhead,
  incarnationOf,
  type Identity,
  type SwimNode,
  type Word,
} from '../../membership/core/index.js'
import type { HeartbeatThread, BlockedStage } from '../../membership/heartbeat/index.js'
import type { SwimEventLoop } from '../driver/swim-event-loop.js'
import type { MetadataPublisher } from './metadata-publisher.js'

/** The number of suspicions that the heartbeat thread can refute in each stage of a stall. */
const REFUTATIONS_PER_STAGE = 4

interface StallAnnouncerDeps {
  readonly heartbeatThread: Pick<HeartbeatThread, 'setStages'>
  readonly driver: { readonly node: SwimNode; readonly loop: Pick<SwimEventLoop, 'input'> }
  /** The name of the cluster. */
  readonly cluster: string
  readonly identity: Identity | undefined
  readonly traits: Pick<MetadataPublisher, 'hanging'>
  /** Returns the rings that this member has joined, each with its `hangMs`. */
  readonly waits: () => readonly (readonly [ring: string, hangMs: number])[]
  /** Changes whenever `waits` may have changed although this member's record has not. */
  readonly waitsVersion: () => number
}

/**
 * Prepares the member records that the heartbeat thread sends while the event loop is blocked. Once
 * a ring's `hangMs` has elapsed, the records mark this member as stalled in that ring, so that
 * peers take over its slots without declaring it faulty. When the event loop resumes, the member
 * overrides these records with a higher incarnation.
 */
export class StallAnnouncer {
  private readonly deps: StallAnnouncerDeps
  /**
   * This member's status word (its packed incarnation and state) when the records were last
   * prepared.
   */
  private word: Word | undefined
  private waitsVersion = 0

  constructor(deps: StallAnnouncerDeps) {
    this.deps = deps
  }

  /**
   * Prepares new records for the heartbeat thread if this member's current record has changed. The
   * prepared records must always have higher incarnations than the current record.
   */
  look(): void {
    const { node } = this.deps.driver
    const word = node.table.word(node.self)
    const waitsVersion = this.deps.waitsVersion()
    if (word === this.word && waitsVersion === this.waitsVersion) return
    this.waitsVersion = waitsVersion
    this.word = word
    // A member that is leaving must not be announced as alive again.
    if (node.state !== ALIVE) return this.setStages([])
    const waits = this.deps.waits()
    const times = [0, ...new Set(waits.map(([, hangMs]) => hangMs))].toSorted((a, b) => a - b)
    let incarnation = incarnationOf(word)
    const stages = times.flatMap((afterMs) => {
      const hanging = waits.filter(([, hangMs]) => hangMs <= afterMs).map(([ring]) => ring)
      const meta = this.deps.traits.hanging(hanging)
      // If the ring list does not fit into the metadata, skip this stage, so that all rings wait
      // for the longest `hangMs`.
      if (meta === undefined) return []
      const records = Array.from({ length: REFUTATIONS_PER_STAGE }, () =>
        this.record(++incarnation, meta),
      )
      return [{ afterMs, records }]
    })
    this.setStages(stages)
  }

  private setStages(stages: readonly BlockedStage[]): void {
    const { heartbeatThread, driver } = this.deps
    heartbeatThread.setStages(stages, (incarnation) => {
      driver.loop.input((now) => driver.node.outbid(now, incarnation))
    })
  }

  /** Encodes this member's record with the given incarnation and metadata. */
  private record(incarnation: number, meta: Uint8Array): BlockedStage['records'][number] {
    const { cluster, identity, driver } = this.deps
    const { table, self } = driver.node
    const own = { cluster, identity, id: table.id(self), endpoint: table.endpoint(self) }
    return { incarnation, update: encodeAhead({ ...own, incarnation, meta }) }
  }
}
