import type { ClusterRing } from '../../index.js'
import type { Retry } from '../calls/call.js'
import { NEWER_STATE_ADVICE } from '../calls/deploy-advice.js'
import type { WorkHost } from '../work/work-host.js'

type Host = Pick<WorkHost, 'definition' | 'failures' | 'reporter'>

/** Passes the slot of an entity whose state is too new for this member to a host that can run it. */
export class NewerStates {
  private readonly ring: ClusterRing
  private readonly host: Host
  /** The version of the latest such state. */
  private version = 0

  constructor(ring: ClusterRing, host: Host) {
    this.ring = ring
    this.host = host
  }

  /** Why the entities are still on this member. */
  get reason(): string {
    const { ring, version } = this
    return (
      ring.obstacleToVersion(version) ?? `the move to a host with version ${version} is not done`
    )
  }

  /** Returns the refusal for a job of the entity. A move that can start is not worth a fault. */
  refuse(key: string, version: number): Retry {
    const { ring, host } = this
    this.version = version
    ring.requireVersion(ring.slotOf(key), version)
    const versions = `version ${version}, but its owner runs version ${host.definition.version}`
    const retry = `the entity's state has ${versions}, and ${this.reason}; ${NEWER_STATE_ADVICE}`
    if (ring.obstacleToVersion(version) === undefined) host.failures.add(key, 'version', retry)
    else host.reporter.unusable(key, 'version', retry)
    return { retry, isLasting: true }
  }
}
