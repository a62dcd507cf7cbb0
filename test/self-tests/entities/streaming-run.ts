import { type Entities, entities } from '../../../lib/entities/index.js'
import { SocketTurns } from '../../../lib/entities/sockets/socket-turns.js'
import { forbid } from '../../../sim/histories/forbid.js'
import { sharedDatabaseOf } from '../../../sim/simulate/world/shared-database.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { type Attempt, STRAY_MESSAGE, Streamer, TOKEN_MS } from './streamer.js'
import { oneOf } from './workload.js'

export const STREAMING_NODES = 3
const KEY = 'ida'
const EVENTS = ['crash', 'crash', 'handoff', 'calm', 'rejection', 'exception'] as const
const EVENTS_PER_RUN = 6
/** The shortest run that resets the count of crashes. */
const LONG_RUN_MS = 60_000
/** The shortest and the longest delay after a short run, by the number of recent crashes. */
const DELAYS_MS = [
  [0, 0],
  [0, 0],
  [10_000, 12_500],
  [20_000, 160_000],
]
/** The time that a failover may add to a delay. It is shorter than the shortest delay. */
const FAILOVER_MS = 9_000
const BLAME_MS = 16_000
const SETTLE_MS = 60_000

export type StreamingEvent = (typeof EVENTS)[number]

/** The processes that host the streamer, and the attempts of its task. */
class StreamerService {
  readonly attempts: Attempt[] = []
  /** The type on each node. */
  readonly types: Entities<Streamer>[] = []
  private readonly world: SimulatedWorld

  constructor(world: SimulatedWorld) {
    this.world = world
  }

  /** Whether every member owns slots, and no slot is moving. */
  get isSettled(): boolean {
    const statuses = this.types.map((_, at) => this.world.node(at).cluster?.status().rings[0])
    const settled = statuses.filter((ring) => {
      const owners = ring?.shares.filter(({ owned }) => owned > 0).length
      return owners === STREAMING_NODES && ring?.settled && ring.unowned + ring.moving === 0
    })
    return settled.length === STREAMING_NODES
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const cluster = await node.join()
    // Stray errors and repeated crashes are reported as faults.
    cluster.on('fault', () => {})
    const begin = (signal: AbortSignal): Attempt => {
      const attempt = { startedAtMs: this.world.now, node: node.index, signal, tokens: [] }
      this.attempts.push(attempt)
      return attempt
    }
    const options = { store: sharedDatabaseOf(node), env: { begin }, ring: { slots: 16 } }
    this.types[node.index] = entities(cluster, 'streamers', Streamer, options)
  }
}

/**
 * Disturbs one streaming task with one event at a time, and compares its delays with a model. The
 * other sweeps cannot check delays, because their overlapping faults may turn a handoff into a crash.
 */
export class StreamingRun {
  readonly service: StreamerService
  private readonly world: SimulatedWorld
  private readonly events: readonly StreamingEvent[] | undefined
  /** The number of crashes that the task should have counted. */
  private crashes = 0
  /** An upper bound of the time for which the task must run to reset that number. */
  private stableMs = 0
  private strayedAtMs = -Infinity
  private hasHadException = false

  constructor(world: SimulatedWorld, events?: readonly StreamingEvent[]) {
    this.world = world
    this.events = events
    this.service = new StreamerService(world)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    await this.settle()
    await this.world.node(0).run(() => this.service.types[0].get(KEY).start())
    await this.waitForAttempt('its start', undefined)
    for (let count = 0; count < (this.events?.length ?? EVENTS_PER_RUN); count++) {
      // The delays after further crashes would make a run slow.
      const mayCrash = this.crashes < DELAYS_MS.length - 1
      const event =
        this.events?.[count] ?? oneOf(EVENTS.filter((one) => one !== 'crash' || mayCrash))
      if (event === 'crash' || event === 'handoff') await this.replaceOwner(event)
      else if (event === 'calm') await this.keepRunning()
      else await this.leaveUnhandled(event)
      await this.checkReplay()
    }
  }

  private get latest(): Attempt {
    return this.service.attempts.at(-1) as Attempt
  }

  private async keepRunning(): Promise<void> {
    await this.world.sleep(this.crashes > 0 ? this.stableMs + TOKEN_MS : 0)
    if (this.crashes > 0) this.stableMs *= 2
    this.crashes = 0
  }

  private async replaceOwner(event: 'crash' | 'handoff'): Promise<void> {
    const { world, latest } = this
    const node = world.node(latest.node)
    // A leave directly after a stray error would be treated as a crash.
    if (event === 'handoff') await world.sleep(Math.max(0, this.strayedAtMs + BLAME_MS - world.now))
    if (event === 'handoff') await node.run(() => node.cluster?.leave())
    world.kill(node.index)
    if (event === 'crash') {
      const ranMs = world.now - latest.startedAtMs + FAILOVER_MS
      this.stableMs = Math.max(this.stableMs, LONG_RUN_MS, 2 * ranMs)
      this.crashes++
    }
    await this.waitForAttempt(`a ${event}`, latest, DELAYS_MS[event === 'crash' ? this.crashes : 0])
    world.start(node.index)
    await this.settle()
    if (this.latest.signal.aborted) await this.waitForAttempt('a handoff', this.latest)
  }

  private async leaveUnhandled(stray: NonNullable<Attempt['stray']>): Promise<void> {
    const { world, latest, service } = this
    const node = world.node(latest.node)
    latest.stray = stray
    this.strayedAtMs = world.now
    await world.sleep(5 * TOKEN_MS)
    forbid(!node.up, `a stray ${stray} of a task has ended its process`)
    const errors = await node.run(() => service.types[node.index].get(KEY).takeErrors())
    const isTolerated = stray === 'exception' && !this.hasHadException
    if (isTolerated) forbid(errors.length > 0, 'the first stray exception has failed its task')
    else {
      forbid(String(errors) !== STRAY_MESSAGE, `a stray ${stray} did not fail its task once`)
      this.crashes = this.stableMs = 0
    }
    this.hasHadException = isTolerated
    // A callback that keeps restarting its task is slowed down.
    await this.waitForAttempt(`a stray ${stray}`, latest, [0, FAILOVER_MS])
  }

  /** Waits for the attempt that follows `previous`. */
  private async waitForAttempt(
    cause: string,
    previous: Attempt | undefined,
    [delayMs, maxDelayMs] = DELAYS_MS[0],
  ): Promise<void> {
    const { world } = this
    const [startMs, limitMs] = [world.now, maxDelayMs + FAILOVER_MS]
    if (delayMs > 0) await this.checkWaiting(previous)
    while (this.latest === previous && world.now - startMs < limitMs) await world.sleep(TOKEN_MS)
    const context = `after ${cause} (recent crashes: ${this.crashes})`
    forbid(this.latest === previous, `the task did not run within ${limitMs} ms ${context}`)
    const isEarly = delayMs > 0 && this.latest.startedAtMs < startMs + delayMs
    forbid(isEarly, `the task did not wait for ${delayMs} ms ${context}`)
  }

  /** Checks what an operator sees of a delayed task once the failover is over. */
  private async checkWaiting(previous: Attempt | undefined): Promise<void> {
    const { world, service } = this
    await world.sleep(FAILOVER_MS)
    const node = world.node(service.types.findIndex((_, at) => world.node(at).up))
    const { tasks } = await node.run(() => service.types[node.index].inspect(KEY))
    const problems = node.run(() => node.cluster?.status().troubles.map(({ code }) => code))
    const isShown = tasks[0].status === 'waiting' && problems?.includes('TASKS_STUCK')
    forbid(
      this.latest === previous && !isShown,
      `a delayed task is shown as ${tasks[0].status}, with the problems [${problems}]`,
    )
  }

  /** Connects a client, which must receive exactly the output of the current attempt. */
  private async checkReplay(): Promise<void> {
    const { world, latest } = this
    const type = this.service.types[latest.node]
    const received: string[] = []
    const write = (bytes: Uint8Array): void => void received.push(String(bytes))
    const connection = {
      id: `${world.now}`,
      data: undefined,
      write,
      close: Function.prototype as () => void,
    }
    const event = { connection, method: 'onConnect', args: [] } as const
    await world.node(latest.node).run(() => {
      return type.ring.run(KEY, (own) => new SocketTurns(type).run(KEY, event, own))
    })
    await world.sleep(2 * TOKEN_MS)
    const { size } = new Set(received)
    const counts = `repeated: ${received.length - size}, missing: ${latest.tokens.length - size}`
    forbid(
      String(received) !== String(latest.tokens),
      `a new client did not receive the task's output once and in order (${counts})`,
    )
  }

  private async settle(): Promise<void> {
    const { world, service } = this
    await world.sleep(TOKEN_MS)
    await world.until(() => service.isSettled, SETTLE_MS)
  }
}
