import type { CrashLimit, Process } from '../../../base/load/crash-limit.js'
import type { ClusterRing } from '../../../index.js'
import { LinkClient } from '../../calls/link-client.js'
import {
  RUNS_TOPIC,
  type Response,
  type RunRequest,
  decodeMessage,
  encodeMessage,
} from '../protocol/run-messages.js'

type Unnumbered<T> = T extends unknown ? Omit<T, 'id'> : never

/** Receives the number of the run's writes that the owner has confirmed. */
type Confirm = (writes: number) => void
type ServeRequest = (request: RunRequest, confirm?: Confirm) => Promise<Response>

interface Attempt {
  readonly body: Unnumbered<RunRequest>
  readonly owner: Process
  readonly crashes: CrashLimit | undefined
  readonly confirm: Confirm | undefined
  readonly resolve: (response: Response) => void
}

/** Carries single attempts of a runner's requests to the current owners of their keys. */
export class OwnerLinks {
  private readonly ring: ClusterRing
  private readonly serveHere: ServeRequest
  private readonly links: LinkClient<Attempt>

  /** `serveHere` handles the requests for this member's own keys. */
  constructor(ring: ClusterRing, serveHere: ServeRequest) {
    this.ring = ring
    this.serveHere = serveHere
    this.links = new LinkClient<Attempt>(ring.peers, RUNS_TOPIC, (link) => ({
      encode: ({ body }, id) => encodeMessage({ ...body, id }),
      receive(frame) {
        const message = decodeMessage(frame)
        if (message?.type !== 'outcome') return false
        const attempt = link.take(message.id)
        attempt?.crashes?.responded({ id: link.peer, instance: link.instance })
        if (message.writes !== undefined) attempt?.confirm?.(message.writes)
        attempt?.resolve(message.outcome)
        return attempt !== undefined
      },
      interrupt({ owner, crashes, resolve }, { reason, message }, mayHaveRun) {
        if (mayHaveRun && reason === 'lost') crashes?.lost(owner, ring.peers)
        resolve({ retry: message, mayHaveRun, isInterrupted: true })
      },
    }))
  }

  ownerOf(key: string): Process | undefined {
    return this.ring.closed ? undefined : this.ring.owner(key)?.member
  }

  /** `crashes` counts the owners that are lost during a request that runs users' code. */
  async request(
    body: Unnumbered<RunRequest>,
    crashes?: CrashLimit,
    confirm?: Confirm,
  ): Promise<Response> {
    const { peers } = this.ring
    const owner = this.ownerOf(body.key)
    if (owner === undefined) return { retry: 'no member hosts the type', isLasting: true }
    if (crashes?.allows(owner, peers) === false) {
      if (crashes.isUndecided(peers)) return { retry: crashes.doubt, isLasting: true }
      return {
        retry: `${crashes.names} died or hung during its call through self`,
        hasCrashed: true,
      }
    }
    if (owner.id === peers.self.id) return this.serveHere({ ...body, id: 0 }, confirm)
    return new Promise((resolve) =>
      this.links.to(owner.id).send({ body, owner, crashes, confirm, resolve }),
    )
  }

  close(): void {
    this.links.close()
  }
}
