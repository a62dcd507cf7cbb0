import type { Cluster } from '../../../lib/cluster/index.js'
import { simulate } from '../../../sim/simulate/simulate.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import * as E from './experiment.js'

const NODES = 6
const SEND_UNTIL_MS = 50_000
/**
 * How long to wait after the last message is sent. A member that missed a broadcast can still fetch
 * it from its peers for 30 s.
 */
const REPAIR_WAIT_MS = 35_000

/**
 * One send function for each of the cluster's messaging methods. The key of each entry is also the
 * topic that its function sends to.
 */
const SEND_METHODS: Readonly<Record<string, (from: Cluster, to: string, body: Buffer) => unknown>> =
  {
    broadcast: (from, _to, body) => from.broadcast('broadcast', body),
    request: (from, to, body) => from.request(to, 'request', body),
    'reliable send': (from, to, body) => from.send(to, 'reliable send', body, { reliable: true }),
    send: (from, to, body) => from.send(to, 'send', body, { reliable: false }),
  }

/**
 * Records when one process instance joined, and how many times it handled each message on each
 * topic.
 */
interface ProcessRecord {
  readonly node: SimulatedNode
  readonly sinceMs: number
  readonly handled: Map<string, Map<string, number>>
}

/**
 * A workload in which members exchange numbered messages and count the deliveries. It uses every
 * messaging method.
 */
class MessagingWorkload {
  readonly broadcasts: { readonly body: string; readonly atMs: number }[] = []
  private readonly processes: ProcessRecord[] = []
  private readonly now: () => number

  constructor(now: () => number) {
    this.now = now
  }

  /** The program that each simulated process runs. */
  async runProcess(node: SimulatedNode): Promise<void> {
    const cluster = await node.join()
    const sinceMs = this.now()
    const handled = new Map(
      Object.keys(SEND_METHODS).map((way) => [way, new Map<string, number>()]),
    )
    this.processes.push({ node, sinceMs, handled })
    for (const [way, counts] of handled) {
      cluster.handle(way, ({ body }) => {
        const message = Buffer.from(body).toString()
        counts.set(message, (counts.get(message) ?? 0) + 1)
      })
    }
    for (let turn = 0; this.now() < SEND_UNTIL_MS; turn++) {
      await node.sleep(500)
      const to = `node-${(node.index + 1 + (turn % (NODES - 1))) % NODES}`
      const body = Buffer.from(`${turn} of ${node.id} since ${sinceMs}`)
      this.broadcasts.push({ body: String(body), atMs: this.now() })
      // Send errors are ignored. Many sends fail during faults, and only the number of deliveries
      // matters.
      for (const send of Object.values(SEND_METHODS))
        void (async () => send(cluster, to, body))().catch(() => {})
    }
  }

  /**
   * Counts the messages handled on a topic. `all` is the total, and `twice` is the number of
   * messages that a single process instance handled more than once.
   */
  handled(way: string): { all: number; twice: number } {
    const counts = this.processes.flatMap(({ handled }) => [
      ...(handled.get(way) as Map<string, number>).values(),
    ])
    return { all: counts.length, twice: counts.filter((count) => count > 1).length }
  }

  /**
   * The percentage of broadcasts that were not delivered. Only members that ran from before the
   * broadcast until the end of the experiment are counted.
   */
  get missed(): number {
    let [due, missed] = [0, 0]
    // The map keeps only the last process instance of each node.
    for (const { sinceMs, handled } of new Map(
      this.processes.map((life) => [life.node.index, life]),
    ).values()) {
      const theirs = this.broadcasts.filter(({ atMs }) => atMs > sinceMs + 1_000)
      due += theirs.length
      missed += theirs.filter(
        ({ body }) => !(handled.get('broadcast') as Map<string, number>).has(body),
      ).length
    }
    return (100 * missed) / due
  }
}

async function runWorkload(seed: number): Promise<MessagingWorkload> {
  let workload: MessagingWorkload | undefined
  const program = (node: SimulatedNode): Promise<void> =>
    (workload as MessagingWorkload).runProcess(node)
  const doubled = { kind: 'duplicate', atMs: 0, forMs: SEND_UNTIL_MS, with: { rate: 0.3 } } as const
  const options = { nodes: NODES, seed, program, faults: [doubled], swarm: { faults: 5 } }
  await simulate({ ...options, durationMs: SEND_UNTIL_MS }, async (world) => {
    workload = new MessagingWorkload(() => world.now)
    await world.sleep(SEND_UNTIL_MS + REPAIR_WAIT_MS)
  })
  return workload as MessagingWorkload
}

export const deliveries: E.Experiment = {
  name: 'deliveries',
  says: 'counts the deliveries made by each messaging method under partitions, duplicated packets, crashes and restarts',
  source: 'gyre',
  expected: 'no process handles a broadcast, request or reliable message twice',
  takes: { runs: 30 },
  tiny: { runs: 1 },
  async measure({ runs }, seed) {
    const workloads: MessagingWorkload[] = []
    for (let run = 0; run < runs; run++) workloads.push(await runWorkload(seed + run))
    const rows = Object.keys(SEND_METHODS).flatMap((way) => {
      const handled = workloads.map((workload) => workload.handled(way))
      const sum = (of: (one: { all: number; twice: number }) => number): number =>
        handled.reduce((total, one) => total + of(one), 0)
      const twice = sum((one) => one.twice)
      return [
        E.atLeast(`${way}: messages handled per run`, 100, sum((one) => one.all) / runs),
        way === 'send'
          ? E.ungated(`${way}: messages handled twice`, twice)
          : E.atMost(`${way}: messages handled twice`, 0, twice),
      ]
    })
    const missed = workloads.reduce((sum, one) => sum + one.missed, 0) / runs
    return [...rows, E.ungated('broadcasts missed by a running member (%)', missed)]
  },
}
