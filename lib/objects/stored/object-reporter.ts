import { GyreError, errorMessage } from '../../base/error.js'
import { jsonLine } from '../../base/printable.js'
import { truncate } from '../../base/truncate.js'
import type { AdapterProblem, AdapterStatus, ClusterRing } from '../../index.js'

/** An outage of the store fails every object, so the further failures appear only in the status. */
const MAX_REPORTED_OBJECTS = 20
const MAX_MESSAGE_LENGTH = 500

/** Reports the unsaved changes and the failures of stored objects, as faults and in the member's status. */
export class ObjectReporter {
  /** When the oldest unsaved change of each key was noticed, in that order. */
  readonly unsaved: Map<string, number> = new Map()
  /** The latest failure of each key that cannot be saved or reopened. */
  private readonly failures = new Map<string, string>()
  private readonly counters = { failedSaves: 0 }
  private readonly ring: ClusterRing

  constructor(ring: ClusterRing) {
    this.ring = ring
  }

  /** Emits one fault for each series of failures. */
  failed(key: string, step: 'saved' | 'reopened', cause: unknown): void {
    const { failures, ring } = this
    const isReported = !failures.has(key) && failures.size < MAX_REPORTED_OBJECTS
    const subject = `object ${JSON.stringify(key)} of ring "${ring.name}"`
    const message = `${subject} could not be ${step}: ${errorMessage(cause)}`
    const code = cause instanceof GyreError ? cause.code : 'HANDLER_FAILED'
    if (step === 'saved') this.counters.failedSaves++
    failures.set(key, truncate(message, MAX_MESSAGE_LENGTH))
    if (isReported) ring.peers.fault(new GyreError(code, message, { cause }))
  }

  /** Call this method when a save or a reopening has succeeded, or has been given up. */
  forget(key: string): void {
    this.failures.delete(key)
    this.unsaved.delete(key)
  }

  status(openObjects: number): AdapterStatus {
    const { counters, failures, unsaved } = this
    const { name, peers } = this.ring
    const now = peers.clock.now()
    const [oldest = now] = unsaved.values()
    const backlog = { unsavedObjects: unsaved.size, unsavedSeconds: (now - oldest) / 1_000 }
    const gauges = { openObjects, failingObjects: failures.size, ...backlog }
    const problems = failures.size > 0 ? [this.problem()] : []
    return { adapter: 'storedObjects', name, gauges, counters, problems }
  }

  private problem(): AdapterProblem {
    const [example] = this.failures.values()
    return {
      code: 'OBJECTS_FAILING',
      message: `${this.failures.size} of the objects in ring "${this.ring.name}" cannot be saved or reopened`,
      keys: `for example, ${jsonLine(example)}`,
      effect: 'the objects are retried, but unsaved changes are lost if their slots move',
      help: `remove the cause before you stop the member; to end a delay after crashes, run gyre entities delete ${this.ring.name}:running object/KEY`,
      urgent: true,
    }
  }
}
