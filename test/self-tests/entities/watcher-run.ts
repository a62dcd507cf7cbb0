import { type RegisteredEntities, entities, memoryStore } from '../../../lib/entities/index.js'
import type { GyreError } from '../../../lib/base/error.js'
import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import { sharedDatabaseOf } from '../../../sim/simulate/world/shared-database.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { oneOf } from './workload.js'
import { Speaker } from './speaker.js'
import { type Line, findTranscriptViolation } from './transcript-audit.js'

export const WATCHER_NODES = 4
const KEYS = ['ann', 'bob', 'cat']
const RESET = 'reset'
/** The memory store loses no commit in these events, provided that they happen one at a time. */
const RESTARTS = ['kill', 'crash', 'leave', 'leave'] as const
const EVENTS = [...RESTARTS, 'pause', 'partition', 'partition', 'cut'] as const
const ROUNDS = 3
const SETTLE_MS = 90_000
const RECOVERY_MS = 30_000
/** The errors with which a watcher may give up during faults. */
const EXCUSED_CODES = ['DEADLINE', 'CALL_LOST', 'CLOSED']
/** Only the last answer of each key has this many words. */
const LAST_WORDS = 3

/** A fault, and its duration. */
export type WatcherEvent = readonly [
  kind: (typeof RESTARTS)[number] | 'pause' | 'partition' | 'cut',
  forMs: number,
]

/** The messages that one watcher has received between two reconnections. */
interface Transcript {
  readonly key: string
  readonly node: number
  readonly lines: Line[]
}

/** The processes that host, call and watch the speakers. */
class SpeakerService {
  readonly types: RegisteredEntities<Speaker>[] = []
  readonly transcripts: Transcript[] = []
  readonly errors: GyreError[] = []
  /** The node on which the task of each key has last started. */
  readonly runners: Map<string, number> = new Map()
  readonly isInMemory: boolean
  isCalling = true
  private lastId = 0

  constructor(isInMemory: boolean) {
    this.isInMemory = isInMemory
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const cluster = await node.join()
    cluster.on('fault', () => {})
    const begin = (key: string): number => {
      this.runners.set(key, node.index)
      return ++this.lastId
    }
    const env = { begin, sleep: (ms: number) => node.sleep(ms) }
    const store = this.isInMemory ? memoryStore() : sharedDatabaseOf(node)
    // With one place on each member, many tasks run away from their owners.
    const options = { store, env, maxTasks: 1, ring: { slots: 16, drainMs: 4_000 } }
    const type = (this.types[node.index] = entities(cluster, 'speakers', Speaker, options))
    for (const key of KEYS) void this.keepWatching(type, key, node)
    void this.keepCalling(type, node)
  }

  private async keepCalling(type: RegisteredEntities<Speaker>, node: SimulatedNode): Promise<void> {
    while (this.isCalling && !type.ring.closed) {
      this.call(type).catch(() => {})
      await node.sleep(600 * Math.random())
    }
  }

  private call(type: RegisteredEntities<Speaker>): Promise<void> {
    const [speaker, choice] = [type.get(oneOf(KEYS)), Math.random()]
    if (choice < 0.55) return speaker.note(++this.lastId, choice < 0.05)
    if (choice < 0.88) return speaker.ask(oneOf([1, 8, 30, 120]), choice < 0.56)
    return speaker.interrupt(oneOf(['stop', 'read', 'fail'] as const))
  }

  private async keepWatching(
    type: RegisteredEntities<Speaker>,
    key: string,
    node: SimulatedNode,
  ): Promise<void> {
    while (!type.ring.closed) {
      await this.watch(type, key, node).catch((error: GyreError) => this.errors.push(error))
    }
  }

  /** Reads with occasional pauses, and sometimes leaves as a browser does on a reload. */
  private async watch(
    type: RegisteredEntities<Speaker>,
    key: string,
    node: SimulatedNode,
  ): Promise<void> {
    let lines: Line[] = []
    this.transcripts.push({ key, node: node.index, lines })
    for await (const message of await type.watch<string>(key, { resetMessage: RESET })) {
      if (message === RESET) this.transcripts.push({ key, node: node.index, lines: (lines = []) })
      else lines.push(JSON.parse(message))
      if (Math.random() < 0.01) await node.sleep(500)
      if (Math.random() < 0.005 && this.isCalling) return
    }
  }
}

/** Aims faults at the owners, the runners and the watchers of a few entities, and audits every watcher. */
export class WatcherRun {
  readonly service: SpeakerService
  private readonly world: SimulatedWorld
  private readonly event: WatcherEvent | undefined

  constructor(world: SimulatedWorld, event?: WatcherEvent) {
    this.world = world
    this.event = event
    this.service = new SpeakerService(event === undefined && world.seed % 4 === 0)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, service } = this
    for (let round = 0; round < ROUNDS; round++) {
      await this.settle()
      await this.audit()
      const [first, second] = this.pickTargets()
      const isDouble = !service.isInMemory && Math.random() < 0.5
      await Promise.all([this.disturb(first, second), isDouble && this.disturb(second, first)])
    }
    await this.settle()
    service.isCalling = false
    await world.sleep(1_000)
    for (const key of KEYS) await this.answerAll(key)
    await this.audit()
    const error = service.errors.find(({ code }) => !EXCUSED_CODES.includes(code))
    forbid(error !== undefined, `a watcher has failed: ${error?.message}`)
  }

  /** Returns two different nodes, which are usually the owner and the runner of one key. */
  private pickTargets(): number[] {
    const { types, runners } = this.service
    const key = oneOf(KEYS)
    const owner = Math.max(
      0,
      types.findIndex(({ ring }) => ring.owns(key)),
    )
    const runner = runners.get(key) ?? owner
    const other = runner === owner ? oneOf(others(WATCHER_NODES, [owner])) : runner
    return Math.random() < 0.6 ? [owner, other] : [other, owner]
  }

  private async disturb(target: number, peer: number): Promise<void> {
    const { world } = this
    const node = world.node(target)
    const kinds = this.service.isInMemory ? RESTARTS : EVENTS
    const [event, forMs] = this.event ?? [oneOf(kinds), oneOf([300, 3_000, 7_000])]
    let heal: (() => void) | undefined
    await world.sleep(2_000 * Math.random())
    if (event === 'leave') await node.run(() => node.cluster?.leave())
    if (event === 'pause') world.stall(target, forMs)
    else if (event === 'cut') heal = world.cut([target], [peer])
    else if (event === 'partition')
      heal = world.partition([[target], others(world.nodes, [target])])
    else world[event === 'crash' ? 'crash' : 'kill'](target)
    await world.sleep(forMs)
    heal?.()
    if (!node.up) world.start(target)
  }

  private async audit(): Promise<void> {
    const { world, service } = this
    // The copy excludes what is committed after the notes have been read.
    const transcripts = structuredClone(service.transcripts)
    const notes = await world
      .node(0)
      .run(() => Promise.all(KEYS.map((key) => service.types[0].get(key).notes())))
    for (const { key, node, lines } of transcripts) {
      const violation = findTranscriptViolation(lines, notes[KEYS.indexOf(key)])
      forbid(violation !== undefined, `a watcher of "${key}" on node ${node} ${violation}`)
    }
  }

  private async answerAll(key: string): Promise<void> {
    const { world, service } = this
    const speaker = service.types[0].get(key)
    const endMs = world.now + RECOVERY_MS
    // A call that was delayed by the faults may still stop an answer.
    while (!this.hasReachedAll(key) && world.now < endMs) {
      await world.node(0).run(() => speaker.ask(LAST_WORDS, true))
      await world.sleep(1_500)
    }
    forbid(world.now >= endMs, `a watcher of "${key}" has not received the last answer`)
  }

  private hasReachedAll(key: string): boolean {
    const { types, transcripts } = this.service
    return types.every((_, node) => {
      const latest = transcripts.findLast((one) => one.key === key && one.node === node)
      return latest?.lines.some(([kind, , words]) => kind === 'completed' && words === LAST_WORDS)
    })
  }

  private async settle(): Promise<void> {
    const { world } = this
    const isReady = (index: number): boolean => {
      const { cluster } = world.node(index)
      return cluster?.members.length === WATCHER_NODES && cluster.readiness().ready
    }
    await world.sleep(500)
    await world.until(() => others(WATCHER_NODES, []).every(isReady), SETTLE_MS)
    await world.sleep(1_500)
  }
}
