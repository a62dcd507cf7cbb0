import { GyreError } from '../../base/error.js'
import type { ClusterRing } from '../../index.js'
import type { LocalServiceHttpClient } from './local-service-http-client.js'
import type { RestartDetector } from './restart-detector.js'

interface SlotHooksDeps {
  readonly ring: ClusterRing
  readonly service: LocalServiceHttpClient
  readonly restarts: RestartDetector | undefined
}

type HookPaths = Readonly<Partial<Record<'acquire' | 'release' | 'invalidate', string | undefined>>>

/** Connects the state transfer hooks of a ring to the endpoints of a service. */
export class SlotHooks {
  private readonly deps: SlotHooksDeps
  private readonly paths: HookPaths
  /** The slots that only an earlier process of the service has acquired. */
  private readonly lost = new Set<number>()
  private remove: () => void

  constructor(deps: SlotHooksDeps, paths: HookPaths) {
    this.deps = deps
    this.paths = paths
    this.remove = this.register()
  }

  /** Reports the loss of the state, and holds back each slot's requests until `acquire` has run again. */
  reacquire(): void {
    const { ring } = this.deps
    const slots = ring.closed ? [] : ring.owned
    if (slots.length === 0) return
    for (const slot of slots) this.lost.add(slot)
    const message = `the state of ${slots.length} of the slots of ring "${ring.name}" is lost, because the service has restarted; stop the agent before its service, so that the state moves`
    ring.peers.fault(new GyreError('STATE_LOST', message, { ring: ring.name, slots }))
    // The ring passes each slot from the old `release` to the new `acquire`.
    this.remove()
    this.remove = this.register()
  }

  private register(): () => void {
    const { ring, service, restarts } = this.deps
    const { acquire, release, invalidate } = this.paths
    return ring.carry({
      acquire: async (own, state) => {
        await restarts?.checkIfInDoubt()
        this.lost.delete(own.slot)
        return service.callSlotHook(acquire, own, state)
      },
      release: async (own) => {
        await restarts?.checkIfInDoubt()
        // The service could save the empty state of a slot that it has never acquired.
        return this.lost.has(own.slot) ? undefined : service.callSlotHook(release, own)
      },
      // Invalidation is opt-in, because the service's memory may hold the only copy of the data.
      ...(invalidate !== undefined && {
        invalidate: (own) => service.callSlotHook(invalidate, own),
      }),
    })
  }
}
