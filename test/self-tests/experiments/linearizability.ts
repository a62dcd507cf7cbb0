import { GyreError } from '../../../lib/base/error.js'
import type { ClusterRing, ClusterRingOptions, SlotContext } from '../../../lib/cluster/index.js'
import { History } from '../../../sim/histories/history.js'
import { COUNTER, unexplained } from '../../../sim/histories/linearizable.js'
import { type SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { DEFAULT_SWARM } from '../../../sim/simulate/world/simulate-options.js'
import { simulate } from '../../../sim/simulate/simulate.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import * as E from './experiment.js'

const NODES = 5
const CLIENTS = 6
const KEYS = 4
const SLOTS = 16
const RESPONSE_TIMEOUT_MS = 3_000
/**
 * Clients start at `START_MS`, when the cluster has formed. They keep running for `AFTER_MS` after
 * the last fault.
 */
const START_MS = 4_000
const AFTER_MS = 5_000
/**
 * Minimum number of successful operations per second, so that a run cannot pass by doing nothing.
 */
const MIN_RESPONSES_PER_SECOND = 2

/**
 * A configuration to test: the ring mode, and whether the store uses fencing tokens to reject stale
 * writes.
 */
interface CounterConfig {
  readonly mode: 'available' | 'majority' | 'lease'
  readonly fenced: boolean
  /**
   * How clients reach the owner of a key. `forward` works from any member, whereas `run` succeeds
   * only on the owner itself.
   */
  readonly by: 'forward' | 'run'
}

/** Error codes which guarantee that the counter was not changed. */
const REJECTION_CODES = ['NOT_OWNER', 'NO_HANDLER', 'CLOSED']

/**
 * Adds to a key's counter and resolves with the new total. Rejects if this member does not own the
 * key.
 */
type Add = (key: string, amount: number) => Promise<number>

/**
 * Implements one member of a counter service. The owner of a key caches the key's total in memory,
 * and writes each new total to the store before responding. It compares only fencing tokens,
 * because the experiment tests the order of owners. A real service must also reject the late writes
 * of one owner, as docs/guides/fencing.md explains.
 */
export function countersOf(
  { store }: Pick<SimulatedNode, 'store'>,
  ring: ClusterRing,
  { fenced }: Pick<CounterConfig, 'fenced'>,
): Add {
  const fence = (token: string): { token?: string } => (fenced ? { token } : {})
  const read = async (key: string, token: string): Promise<number> => {
    return Number((await store.get(key, fence(token))) ?? 0)
  }
  const write = (key: string, value: number, token: string): Promise<void> => {
    return store.set(key, value, fence(token))
  }
  const known = new Map<string, { token: string; value: number }>()

  async function change(
    key: string,
    own: SlotContext,
    edit: (value: number) => number,
  ): Promise<number> {
    const { token } = own
    const last = known.get(key)
    known.delete(key)
    try {
      const value = edit(last?.token === token ? last.value : await read(key, token))
      await write(key, value, token)
      known.set(key, { token, value })
      return value
    } catch (error) {
      const { seen } = error as { seen?: string }
      if (seen) ring.reportStaleToken(seen, own.slot)
      throw error
    }
  }

  return (key, amount) => {
    return ring.run(key, (own) => change(key, own, (sum) => sum + amount), { exclusive: true })
  }
}

async function ringOf(node: SimulatedNode, { mode }: CounterConfig): Promise<ClusterRing> {
  const cluster = node.cluster ?? (await node.join())
  const voters = Array.from({ length: NODES }, (_, i) => `node-${i}`)
  const options: ClusterRingOptions = {
    slots: SLOTS,
    mode,
    ...(mode === 'majority' && { voters }),
    ...(mode === 'lease' && { leases: node.store.leases }),
  }
  return cluster.ring('counters', options)
}

/**
 * Runs clients that update a few counters while random faults are injected. Returns the history of
 * the clients' operations.
 */
async function recordHistory(
  kind: CounterConfig,
  seed: number,
  seconds: number,
): Promise<History<number, number>> {
  const durationMs = 1_000 * seconds
  /** The `add` function of each node's current process, by node index. */
  const counters = new Map<number, Add>()
  const program = async (node: SimulatedNode): Promise<void> => {
    const ring = await ringOf(node, kind)
    const add = countersOf(node, ring, kind)
    counters.set(node.index, add)
    ring.handle('add', async ({ key, body }) => {
      return Buffer.from(String(await add(String(key), Number(Buffer.from(body)))))
    })
  }
  const swarm = { faults: 5, untilMs: Math.min(DEFAULT_SWARM.untilMs, durationMs) }
  const options = { nodes: NODES, seed, program, swarm, durationMs }
  return simulate(options, async (world) => {
    const history = new History<number, number>(() => world.time / 1_000)
    await world.sleep(START_MS)
    const client = (_: unknown, index: number): Promise<void> => {
      return addUntil(durationMs + AFTER_MS, { world, counters, kind, history }, index)
    }
    await Promise.all(Array.from({ length: CLIENTS }, client))
    return history
  })
}

/** The objects that all simulated clients share. */
interface ClientDeps {
  readonly world: SimulatedWorld
  readonly counters: ReadonlyMap<number, Add>
  readonly kind: CounterConfig
  readonly history: History<number, number>
}

/** Runs one client, which cycles through the nodes and counters until `endMs`. */
async function addUntil(endMs: number, deps: ClientDeps, index: number): Promise<void> {
  const { world, counters, kind, history } = deps
  for (let turn = 0; world.now < endMs; turn++) {
    const node = world.node((index + turn) % NODES)
    const key = `counter-${(index * 7 + turn) % KEYS}`
    const add = turn % 3 === 0 ? 0 : 1
    if (node.up && node.cluster !== undefined) {
      const work = async (): Promise<number> => {
        const ring = await ringOf(node, kind)
        const ask = async (): Promise<number> => {
          const body = Buffer.from(String(add))
          return Number(
            Buffer.from(await ring.forward('add', key, body, { timeoutMs: RESPONSE_TIMEOUT_MS })),
          )
        }
        const here = counters.get(node.index) as Add
        return withTimeout(world, kind.by === 'run' ? here(key, add) : ask())
      }
      await history.call(index, key, add, work, isRejected)
    }
    await world.sleep(250 + 37 * index)
  }
}

/** Adds a client-side timeout, because a call to a node that has died would never settle. */
function withTimeout<T>(world: SimulatedWorld, answer: Promise<T>): Promise<T> {
  const late = world.sleep(RESPONSE_TIMEOUT_MS + 1_000).then(() => {
    throw new Error('no answer')
  })
  late.catch(() => {})
  return Promise.race([answer, late])
}

function isRejected(error: unknown): boolean {
  return error instanceof GyreError && REJECTION_CODES.includes(error.code)
}

const CONFIGS: readonly CounterConfig[] = [
  { mode: 'majority', fenced: true, by: 'forward' },
  { mode: 'majority', fenced: true, by: 'run' },
  { mode: 'lease', fenced: true, by: 'forward' },
  { mode: 'lease', fenced: true, by: 'run' },
  { mode: 'available', fenced: true, by: 'forward' },
  { mode: 'available', fenced: false, by: 'forward' },
]

export const linearizability: E.Experiment = {
  name: 'linearizability',
  says: 'checks that sharded counters remain linearizable under partitions, crashes, stalls and restarts',
  source: 'Herlihy and Wing, TOPLAS 1990; Jepsen',
  expected: 'with fencing tokens, every history is linearizable in every mode',
  takes: { runs: 50, seconds: 50 },
  tiny: { runs: 1, seconds: 5 },
  async measure({ runs, seconds }, seed) {
    const rows: E.Row[] = []
    for (const kind of CONFIGS) {
      let [odd, answered] = [0, 0]
      for (let run = 0; run < runs; run++) {
        const { operations } = await recordHistory(kind, seed + run, seconds)
        answered += operations.filter(({ end }) => end < Infinity).length
        odd += Number(unexplained(operations, COUNTER) !== undefined)
      }
      const name = `${kind.mode} mode, ${kind.fenced ? 'with' : 'without'} fencing, via ${kind.by}`
      const what = `${name}: non-linearizable histories (%)`
      const percent = (100 * odd) / runs
      rows.push(kind.fenced ? E.atMost(what, 0, percent) : E.ungated(what, percent))
      rows.push(
        E.atLeast(
          `${name}: responses per run`,
          MIN_RESPONSES_PER_SECOND * seconds,
          answered / runs,
        ),
      )
    }
    return rows
  },
}
