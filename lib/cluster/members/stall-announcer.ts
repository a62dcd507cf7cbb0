import {
  ALIVE,
  encodeAhead,
  incarnationOf,
  type Identity,
  type SwimNode,
  type Word,
} from '../../core/index.js'
import type { HeartbeatThread, BlockedStage } from '../../heartbeat/index.js'
import type { EngineLoop } from '../driver/engine-loop.js'
import type { OwnTraits } from './traits.js'

/** How many accusations the deputy can answer in each stage. */
const DENIALS = 4

interface StallRecordsParts {
  readonly deputy: Pick<HeartbeatThread, 'foretell'>
  readonly driver: { readonly node: SwimNode; readonly loop: Pick<EngineLoop, 'input'> }
  /** The cluster's name. */
  readonly cluster: string
  readonly identity: Identity | undefined
  readonly traits: Pick<OwnTraits, 'hanging'>
  /** The rings that we take part in, each with its `hangMs`. */
  readonly waits: () => readonly (readonly [ring: string, hangMs: number])[]
}

/**
 * Prepares the records that the deputy sends while this process stalls. After a ring's `hangMs` they say that
 * we hang there: others take over our slots, and we stay a member. When the process goes on, its own record
 * outranks them again.
 */
export class StallRecords {
  private readonly parts: StallRecordsParts
  /** This member's state and incarnation when the stages were made. */
  private word: Word | undefined

  constructor(parts: StallRecordsParts) {
    this.parts = parts
  }

  /** Prepares the records anew if our own has changed: they must outrank it. */
  look(): void {
    const { node } = this.parts.driver
    const word = node.table.word(node.self)
    if (word === this.word) return
    this.word = word
    // One that leaves must not be called alive again.
    if (node.state !== ALIVE) return this.foretell([])
    const waits = this.parts.waits()
    const times = [0, ...new Set(waits.map(([, hangMs]) => hangMs))].toSorted((a, b) => a - b)
    let incarnation = incarnationOf(word)
    const stages = times.flatMap((afterMs) => {
      const hanging = waits.filter(([, hangMs]) => hangMs <= afterMs).map(([ring]) => ring)
      const meta = this.parts.traits.hanging(hanging)
      // With very many rings, all of them wait for the longest `hangMs`.
      if (meta === undefined) return []
      const records = Array.from({ length: DENIALS }, () => this.record(++incarnation, meta))
      return [{ afterMs, records }]
    })
    this.foretell(stages)
  }

  private foretell(stages: readonly BlockedStage[]): void {
    const { deputy, driver } = this.parts
    deputy.foretell(stages, (incarnation) => {
      driver.loop.input((now) => driver.node.outbid(now, incarnation))
    })
  }

  /** Our record with other metadata. */
  private record(incarnation: number, meta: Uint8Array): BlockedStage['records'][number] {
    const { cluster, identity, driver } = this.parts
    const { table, self } = driver.node
    const own = { cluster, identity, id: table.id(self), endpoint: table.endpoint(self) }
    return { incarnation, update: encodeAhead({ ...own, incarnation, meta }) }
  }
}
