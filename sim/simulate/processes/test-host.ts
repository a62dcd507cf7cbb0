import { draw } from '../../network/draw.js'
import { SimError } from '../../plans/sim-error.js'
import { type TcpHost, type TcpNetwork, TcpStack } from '../../sockets/tcp-network.js'
import type { SimulationKernel } from '../../world/simulation-kernel.js'
import { EPOCH_SECONDS } from '../../world/world-options.js'
import { type ProcessContext, type RunningSimulation, runIn } from '../context/process-context.js'
import { fetchError, SimulatedHttp } from './simulated-http.js'
import { ignoreIfUnhandled } from '../context/stray-errors.js'
import type { UserProcess } from './user-process.js'

const PURPOSE = 0x74657374
/** How long a request's own signal gets to abort the request after node 0 has died. */
const SIGNAL_WAIT_MS = 30_000

/**
 * The clock, timers and network of the test function, which runs outside the simulated processes.
 *
 * Once any code has listened on a port or run an entry file, the test has a host that no fault
 * affects. Until then, it uses the wall clock, random numbers and links of node 0, because the seeds
 * of existing tests depend on them.
 */
export class TestHost implements ProcessContext, TcpHost {
  readonly name = 'the test'
  readonly hostIsGone = false
  readonly refuses = false
  readonly index: number
  readonly tcp: TcpStack
  readonly simulation: SimulationKernel & RunningSimulation
  readonly alive = true
  private readonly http: SimulatedHttp
  private readonly instances: readonly UserProcess[]
  private readonly drawCounts = [0, 0]

  constructor(
    simulation: TestHost['simulation'],
    network: TcpNetwork,
    instances: readonly UserProcess[],
  ) {
    this.simulation = simulation
    this.index = network.world.nodes
    this.instances = instances
    this.tcp = new TcpStack(this, network)
    this.http = new SimulatedHttp(
      this,
      network.world,
      (host) => instances[0].processWithHost(host)?.http,
    )
  }

  now(): number {
    return this.simulation.now
  }

  uptimeSeconds(): number {
    return this.now() / 1_000
  }

  wallMs(): number {
    return this.borrowed?.wallMs() ?? Date.UTC(2026, 0, 1) + 1_000 * EPOCH_SECONDS + this.now()
  }

  after(ms: number, callback: () => void): () => void {
    return this.simulation.after(Math.round(1_000 * Math.max(0, ms)), callback)
  }

  when(run: () => void): void {
    runIn(this, run)
  }

  random(): number {
    return this.borrowed?.random() ?? this.draw(0)
  }

  cryptoRandom(): number {
    return this.borrowed?.cryptoRandom() ?? this.draw(1)
  }

  fetch(input: string | URL | Request, init?: RequestInit): Promise<Response> {
    const node = this.borrowed
    if (node === undefined) return this.http.fetch(input, init)
    return new Promise((resolve, reject) => {
      // A test that has abandoned its request must not fail because of node 0.
      const fail = (error: unknown): void => reject(ignoreIfUnhandled(error))
      if (!node.alive) return void this.http.fetch(input, init).then(resolve, fail)
      const waitMs = init?.signal || input instanceof Request ? SIGNAL_WAIT_MS : 0
      const lose = (): void => void this.after(waitMs, () => fail(fetchError('ECONNRESET node-0')))
      node.onEnd.add(lose)
      void node
        .fetch(input, init)
        .then(resolve, reject)
        .finally(() => node.onEnd.delete(lose))
    })
  }

  async join(): Promise<never> {
    const inside = 'the program option or world.node(0).run()'
    throw new SimError(
      'USAGE',
      `joinCluster was called outside a simulated process; call it from ${inside}, or use world.joinAll()`,
    )
  }

  private get borrowed(): UserProcess | undefined {
    return this.tcp.network.isUsed ? undefined : this.instances[0]
  }

  private draw(stream: number): number {
    const part = draw(this.simulation.seed, PURPOSE, stream, 0, ++this.drawCounts[stream])
    return Math.floor(part * 2 ** 32) | 0
  }
}
