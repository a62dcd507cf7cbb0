import type { ClusterRing, ClusterRingOptions } from '../../../../lib/index.js'
import type { SimulatedWorld } from '../../../../sim/index.js'
import { leaveAndExit } from '../slow-code.js'
import { gyre } from './checkout.js'
import type { Handler, Job, Kind, Lane, Send } from './kinds.js'

/** The handler of a trial. Without a result, its response is the id of its member. */
type Work = (call: { lane: Lane; key: string; ring: ClusterRing }) => Promise<Uint8Array | void>

interface MemberOptions {
  readonly ring?: ClusterRingOptions
  readonly weight?: number
  readonly timeoutMs?: number
  readonly onlySends?: boolean
  /** Registers whatever else the member runs on the ring. */
  readonly extend?: (ring: ClusterRing) => unknown
}

/** The response as text, or the code of the failure. */
export type Outcome = { readonly response?: string; readonly failure?: string | number }

/** One simulation of a service that has one kind of handler. */
export class Trial {
  readonly world: SimulatedWorld
  readonly rings: ClusterRing[] = []
  work: Work = async () => {}
  /** Replaces the handler of the members that start later, for a rule that `work` would be too indirect for. */
  handler: Handler | undefined
  private readonly kind: Kind
  private readonly senders: (Send | undefined)[] = []
  private readonly jobs = new Set<Job>()

  private constructor(world: SimulatedWorld, kind: Kind) {
    this.world = world
    this.kind = kind
  }

  static play<T>(kind: Kind, nodes: number, scene: (trial: Trial) => Promise<T>): Promise<T> {
    return gyre.simulate({ nodes, seed: 1, checks: false }, (world) =>
      scene(new Trial(world, kind)),
    )
  }

  async start(index: number, options: MemberOptions = {}): Promise<void> {
    const { world, kind, jobs } = this
    const { weight, timeoutMs, onlySends, extend } = options
    const cluster = await world.join(index, { weight, snapshot: 'snapshot' })
    cluster.on('fault', () => {})
    this.senders[index] = await world.node(index).run(() => {
      const ring = (this.rings[index] = cluster.ring('service', { slots: 16, ...options.ring }))
      const setup = { cluster, ring, timeoutMs, jobs, store: world.node(index).store.entities }
      const handler = async (lane, key) =>
        (await this.work({ lane, key, ring })) ?? Buffer.from(cluster.id)
      extend?.(ring)
      return onlySends ? kind.connect?.(setup) : kind.serve(setup, this.handler ?? handler)
    })
  }

  /** Starts members together, and waits until their slots have owners. */
  async startAll(members: readonly MemberOptions[]): Promise<void> {
    await Promise.all(members.map((options, index) => this.start(index, options)))
    await this.world.sleep(8_000)
  }

  async restart(index: number, options: MemberOptions): Promise<void> {
    await leaveAndExit(this.world, index)
    await this.start(index, options)
    await this.world.sleep(5_000)
  }

  /** Sends a request for a client that gives up after `patienceMs`. Never rejects. */
  send(from: number, lane: Lane, key: string, patienceMs = 120_000): Promise<Outcome> {
    const { world, senders } = this
    const via = senders[from] === undefined ? 0 : from
    const outcome = world.node(via).run(() => senders[via](lane, key))
    return Promise.race([
      outcome.then(
        (bytes) => ({ response: String(Buffer.from(bytes)) }),
        (error) => ({ failure: error.code ?? error.message }),
      ),
      world.sleep(patienceMs).then(() => ({ failure: 'the client has given up' })),
    ])
  }

  /** Sends a request with a new key every `everyMs`, until `end` has resolved. */
  async load(lane: Lane, everyMs: number, end: Promise<unknown>, patienceMs?: number) {
    const { world } = this
    const outcomes: Promise<Outcome>[] = []
    const isOver = end.then(() => true)
    do outcomes.push(this.send(0, lane, `${lane}-${Math.round(world.now)}`, patienceMs))
    while (!(await Promise.race([isOver, world.sleep(everyMs)])))
    return outcomes
  }
}

export const failuresOf = async (outcomes: readonly Promise<Outcome>[]) =>
  (await Promise.all(outcomes)).flatMap(({ failure }) => failure ?? [])
