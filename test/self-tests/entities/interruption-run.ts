import {
  Entity,
  type EntitySocket,
  type RegisteredEntities,
  entities,
  memoryStore,
} from '../../../lib/entities/index.js'
import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import { sharedDatabaseOf } from '../../../sim/simulate/world/shared-database.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { oneOf } from './workload.js'

export const INTERRUPTION_NODES = 7
/** The node of the process with `host: false`. The hosts follow it. */
const WEB = 0
const KEYS = ['ann', 'bob', 'cat', 'dan', 'eve', 'fay', 'gus', 'hal']
/** The default `timeoutMs` of a call, which the requests use too. */
const TIMEOUT_MS = 30_000
const [MIN_CUT_MS, MAX_CUT_MS] = [1_000, 25_000]
/** A request that is lost at the very end times out 5 s later, and its call then needs one more attempt. */
export const MAX_DATABASE_CUT_MS = 24_800
/** The pauses between the calls of the interrupted member, and of each other member. */
const [VICTIM_PAUSE_MS, OTHER_PAUSE_MS] = [400, 2_000]
/** How long the calls continue after the interruption, while the members find each other. */
const AFTERMATH_MS = 6_000
/** The time within which every watcher must show the final value. */
const CATCH_UP_MS = 60_000

/** The plan for one seed of `entities-interruptions`. */
export interface Interruption {
  readonly hosts: number
  readonly store: 'memory' | 'database'
  readonly victim: 'web' | 'host'
  /** The direction in which the victim's packets are dropped. */
  readonly ways: 'both' | 'in' | 'out'
  readonly forMs: number
  /** Whether the victim writes to every entity at the end, and is killed before the network returns. */
  readonly isFatal: boolean
  /** Whether the victim also loses the database, which a cut between nodes leaves reachable. */
  readonly cutsDatabase?: boolean
}

interface TallyEnv {
  tallies: RegisteredEntities<Tally>
}

class Tally extends Entity<TallyEnv> {
  state = 0

  add(): void {
    this.broadcast(String(++this.state))
  }

  addTo(key: string): Promise<void> {
    return this.env.tallies.get(key).add()
  }

  read(): number {
    return this.state
  }

  onConnect(socket: EntitySocket): void {
    socket.send(String(this.state))
  }
}

/** The latest message of one watcher. */
interface Display {
  readonly node: number
  readonly key: string
  shown?: string
}

function randomInterruption(): Interruption {
  const [store, victim] = [oneOf(['memory', 'database'] as const), oneOf(['web', 'host'] as const)]
  const usesDatabase = store === 'database' && victim === 'host'
  const isFatal = usesDatabase && Math.random() < 0.3
  const cutsDatabase = usesDatabase && !isFatal && Math.random() < 0.7
  const maxMs = cutsDatabase ? MAX_DATABASE_CUT_MS : MAX_CUT_MS
  const anyMs = Math.round(MIN_CUT_MS + (maxMs - MIN_CUT_MS) * Math.random())
  return {
    hosts: oneOf([2, 3, 3, 3, 4, 4, 5, 6]),
    store,
    victim,
    ways: oneOf(['both', 'both', 'in', 'out'] as const),
    // Only the longest interruptions reveal a slow recovery.
    forMs: oneOf([anyMs, anyMs, maxMs]),
    isFatal,
    cutsDatabase,
  }
}

/** Cuts one member off from its peers, while all members make calls and requests, and watch. */
export class InterruptionRun {
  readonly service: { serve(node: SimulatedNode): Promise<void> } = this
  private readonly world: SimulatedWorld
  private readonly plan: Interruption
  private readonly types: RegisteredEntities<Tally>[] = []
  private readonly displays: Display[] = []
  /** The number of acknowledged additions to each key. */
  private readonly added = new Map(KEYS.map((key) => [key, 0]))
  /** The number of unfinished calls and requests of each node. */
  private readonly unfinished: number[] = Array(INTERRUPTION_NODES).fill(0)
  private isCalling = true

  constructor(world: SimulatedWorld, plan: Interruption = randomInterruption()) {
    this.world = world
    this.plan = plan
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const { world, plan } = this
    if (node.index > plan.hosts) return
    const seeds = others(plan.hosts + 1, [WEB]).map((index) => world.node(index).endpoint)
    const cluster = await node.join({ seeds })
    cluster.on('fault', () => {})
    const env = {} as TallyEnv
    const store = plan.store === 'database' ? sharedDatabaseOf(node) : memoryStore()
    const options = node.index === WEB ? { host: false } : { store, ring: { slots: 16 } }
    env.tallies = this.types[node.index] = entities(cluster, 'tallies', Tally, { env, ...options })
    env.tallies.ring.handle('echo', ({ body }) => body, { idempotent: true })
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, plan, types } = this
    const all = others(plan.hosts + 1, [])
    const victim = plan.victim === 'web' ? WEB : oneOf(all.slice(1))
    const rest = all.filter((index) => index !== victim)
    const isReady = (index: number): boolean => {
      const { cluster } = world.node(index)
      return index in types && cluster?.members.length === all.length && cluster.readiness().ready
    }
    await world.until(() => all.every(isReady), TIMEOUT_MS)
    await world.sleep(2_000)
    for (const index of [WEB, victim === WEB || plan.isFatal ? oneOf(rest) : victim]) {
      for (const key of KEYS) this.watch(index, key)
    }
    for (const index of plan.isFatal ? rest : all) {
      void this.keepCalling(index, index === victim ? VICTIM_PAUSE_MS : OTHER_PAUSE_MS)
    }
    await world.sleep(500 + 1_000 * Math.random())

    const heals = [
      plan.ways === 'in' ? undefined : world.cut([victim], rest),
      plan.ways === 'out' ? undefined : world.cut(rest, [victim]),
      plan.cutsDatabase ? world.storeTrouble.trouble([victim], Infinity) : undefined,
    ]
    if (!plan.isFatal) for (const key of KEYS) this.call(victim, key)
    await world.sleep(plan.forMs)
    if (plan.isFatal) await this.writeAndKill(victim)
    for (const heal of heals) heal?.()
    await world.sleep(AFTERMATH_MS)
    await this.finishCalls()

    const read = (key: string): Promise<number> => types[WEB].get(key).read()
    const values = await world.node(WEB).run(() => Promise.all(KEYS.map(read)))
    const expected = [...this.added.values()]
    this.forbid(String(values) !== String(expected), `the values are ${values}, not ${expected}`)
  }

  /** The writes of the victim are the last, so that no later commit reveals them to the watchers. */
  private async writeAndKill(victim: number): Promise<void> {
    const { world } = this
    await this.finishCalls()
    await world.until(() => world.node(victim).cluster?.members.length === 1, CATCH_UP_MS)
    for (const key of KEYS) this.call(victim, key, 'add')
    await world.until(() => this.unfinished[victim] === 0, TIMEOUT_MS + 1_000)
    world.kill(victim)
  }

  private async finishCalls(): Promise<void> {
    const { world, displays, added } = this
    this.isCalling = false
    await world.until(() => this.unfinished.every((count) => count === 0), TIMEOUT_MS + 1_000)
    const findStale = (): Display | undefined => {
      return displays.find(({ node, key, shown }) => {
        return world.node(node).up && shown !== String(added.get(key))
      })
    }
    const endMs = world.now + CATCH_UP_MS
    await world.until(() => findStale() === undefined || world.now >= endMs, Infinity)
    this.forbid(findStale() !== undefined, `a watcher is stale: ${JSON.stringify(findStale())}`)
  }

  private async keepCalling(index: number, pauseMs: number): Promise<void> {
    while (this.isCalling) {
      this.call(index, oneOf(KEYS))
      await this.world.sleep(2 * pauseMs * Math.random())
    }
  }

  private call(
    index: number,
    key: string,
    kind: string = oneOf(['add', 'add', 'nested', 'read', 'request', 'request', 'watch']),
  ): void {
    if (kind === 'watch') return this.watch(index, key)
    const { added, unfinished } = this
    const tallies = this.types[index]
    const count = (): void => void added.set(key, (added.get(key) as number) + 1)
    const send = (): Promise<unknown> => {
      if (kind === 'add') return tallies.get(key).add().then(count)
      if (kind === 'nested') return tallies.get(`for ${key}`).addTo(key).then(count)
      if (kind === 'read') return tallies.get(key).read()
      return tallies.ring.forward('echo', key, Buffer.from(key), { timeoutMs: TIMEOUT_MS })
    }
    unfinished[index]++
    this.start(index, kind, () => send().finally(() => unfinished[index]--))
  }

  private watch(node: number, key: string): void {
    const display: Display = { node, key }
    this.displays.push(display)
    this.start(node, 'watch', async () => {
      for await (display.shown of await this.types[node].watch<string>(key));
      throw new Error('the iteration has ended')
    })
  }

  private start(index: number, kind: string, work: () => Promise<unknown>): void {
    const { world } = this
    const fromMs = world.now
    const fail = (error: Error): void => {
      const what = `"${kind}" on node ${index} has failed after ${Math.round(world.now - fromMs)} ms`
      world.fail(new Error(`${what}: ${error.message} (${JSON.stringify(this.plan)})`))
    }
    world.node(index).run(work).catch(fail)
  }

  private forbid(isViolated: boolean, problem: string): void {
    forbid(isViolated, `${problem} (${JSON.stringify(this.plan)})`)
  }
}
