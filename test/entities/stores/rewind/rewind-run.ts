import type { RegisteredEntities } from '../../../../lib/entities/index.js'
import { oneOf } from '../../../self-tests/entities/workload.js'
import { forbid } from '../../../../sim/histories/forbid.js'
import { simulate } from '../../../../sim/index.js'
import { Members, type World } from '../../members.js'
import { Account, Books, TYPE } from './bank.js'
import { RewindingDatabase } from './rewinding-database.js'

const HOSTS = 3
/** The documented bound: the interval between two marks, and the round trips of a mark. */
const DETECTABLE_MS = 400
const REPORT_MS = 10_000
/** How long the restored work may take, after a detected loss and after any other loss. */
const [RESUME_MS, SWEEP_MS] = [10_000, 90_000]
const BURST = 40

export interface RewindPlan {
  /** How far the database goes back. */
  readonly ageMs: number
  /** Whether all work has finished when the database goes back. Otherwise, the load continues. */
  readonly isQuiet: boolean
  readonly outageMs: number
  /** Whether the store lets its hosts detect a loss. */
  readonly isShared: boolean
  /** What happens to a host in the period that is lost. */
  readonly event?: 'join' | 'leave' | 'kill' | undefined
}

export interface RewindResult {
  readonly messages: number
  readonly dropped: number
  /** The number of messages that have vanished in the documented gap. */
  readonly vanished: number
  readonly isProtected: boolean
}

/**
 * Lets a database go back in time under running hosts, and judges from the restored data onwards.
 * @throws Error if a guarantee is violated
 */
export async function runRewind(plan: RewindPlan, seed: number): Promise<RewindResult> {
  let result!: RewindResult
  const nodes = HOSTS + Number(plan.event === 'join')
  await simulate({ nodes, seed, limitMs: plan.ageMs + 600_000 }, async (world) => {
    result = await new RewindRun(new Members(world, await world.joinAll()), plan).run()
  })
  return result
}

class RewindRun {
  private readonly members: Members
  private readonly world: World
  private readonly plan: RewindPlan
  private readonly database: RewindingDatabase
  private readonly hosts = new Map<number, RegisteredEntities<Account>>()
  private payments = 0
  private unfinished = 0
  private resets = 0

  constructor(members: Members, plan: RewindPlan) {
    this.members = members
    this.world = members.world
    this.plan = plan
    this.database = new RewindingDatabase(members.world)
  }

  async run(): Promise<RewindResult> {
    const { world, plan, database } = this
    database.maxLatencyMs = oneOf([1, 3, 10])
    for (let index = 0; index < HOSTS; index++) this.open(index)
    // After a takeover, every poll would find the restored work anyway.
    await world.sleep(8_000)
    await this.watch()
    await this.pay(BURST)
    const cutAt = world.now
    await world.sleep(1)
    await this.passTime(cutAt + plan.ageMs)
    forbid(this.isReported, 'a loss was reported, although nothing was lost')
    const isDetectable = plan.isShared && world.now - cutAt >= DETECTABLE_MS
    const [resets, endsAt] = [this.resets, world.now + plan.outageMs]
    const before = this.books
    database.rewind(cutAt, plan.outageMs)
    const restored = this.books
    const load = this.pay(BURST)
    if (isDetectable) {
      await this.require(() => this.isReported, endsAt + REPORT_MS, 'the loss was not reported')
      await this.require(() => this.resets > resets, endsAt + REPORT_MS, 'no watcher was reset')
    }
    const isDone = (): boolean => !this.books.busy.some((key) => restored.records.has(key))
    const limitMs = isDetectable ? RESUME_MS : SWEEP_MS
    await this.require(isDone, endsAt + limitMs, 'the restored work has not resumed')
    await load
    const { books } = this
    const isProtected = isDetectable && plan.isQuiet
    // An outage that outlasts a commit makes the removals fail.
    const gap = plan.outageMs > 0 ? [] : before.gapOf(restored)
    const [violation] = books.violations(restored, isProtected, gap)
    forbid(violation !== undefined, violation)
    // Without a mark, nothing holds back a floor, and the nested call may already have been applied.
    const [failed] = plan.isShared ? books.failed : []
    forbid(failed !== undefined, `a floor has rejected the nested call of message ${failed}`)
    if ([...books.dropped.values()].some((error) => error.includes('back in time')))
      await this.require(
        () => this.isReported,
        world.now + 3_000,
        'a rejection was not reported as a loss',
      )
    await this.checkLogs(restored)
    const vanished = books.vanished(restored).length
    return {
      messages: restored.messages.length,
      dropped: books.dropped.size,
      vanished,
      isProtected,
    }
  }

  private get books(): Books {
    return new Books(this.database.dataOf(TYPE))
  }

  private get isReported(): boolean {
    const hasFault = this.members.faults.some(({ code }) => code === 'STATE_LOST')
    const hasProblem = (index: number): boolean => {
      const { troubles } = this.members.clusters[index].status()
      return troubles.some(({ code, urgent }) => code === 'ENTITIES_LOST' && urgent)
    }
    return hasFault && [...this.hosts.keys()].every(hasProblem)
  }

  private get front(): RegisteredEntities<Account> {
    return this.hosts.get(0) as RegisteredEntities<Account>
  }

  private open(index: number): void {
    const env: { accounts?: RegisteredEntities<Account> } = {}
    const store = this.database.connect(this.plan.isShared)
    this.hosts.set(
      index,
      (env.accounts = this.members.openOn(index, TYPE, Account, { store, env })),
    )
  }

  private async watch(): Promise<void> {
    const watcher = await this.front.watch('idle', { resetMessage: 'reset' })
    const count = async (): Promise<void> => {
      for await (const _ of watcher) this.resets++
    }
    count().catch(() => {})
  }

  /** Starts payments, and resolves while the last of them are in flight. */
  private async pay(count: number): Promise<void> {
    for (let left = count; left > 0; left--) {
      const id = ++this.payments
      const [index, accounts] = oneOf([...this.hosts])
      this.unfinished++
      const call = this.world.node(index).run(() => accounts.get(`customer${id}`).pay(id))
      void call.catch(() => {}).then(() => this.unfinished--)
      await this.world.sleep(oneOf([1, 1, 2, 5]))
    }
  }

  /** Runs the history that will be lost. */
  private async passTime(until: number): Promise<void> {
    const { world, plan } = this
    if (plan.ageMs >= 1_000) await this.pay(BURST)
    if (plan.event !== undefined) {
      await this.require(() => this.unfinished === 0, world.now + RESUME_MS, 'calls hang')
      await this.disturb(plan.event)
    }
    if (plan.isQuiet) {
      const isIdle = (): boolean => this.unfinished === 0 && this.books.busy.length === 0
      await this.require(isIdle, world.now + SWEEP_MS, 'the work has not finished')
      // The mark must have time to follow the last of that work.
      return world.sleep(
        Math.max(until - world.now, plan.ageMs < DETECTABLE_MS ? 0 : DETECTABLE_MS),
      )
    }
    await world.sleep(Math.max(0, until - 200 - world.now))
    while (world.now < until) await this.pay(1)
  }

  private async disturb(event: NonNullable<RewindPlan['event']>): Promise<void> {
    const { world, hosts } = this
    if (event === 'join') return this.open(HOSTS)
    hosts.delete(HOSTS - 1)
    if (event === 'leave') await this.members.clusters[HOSTS - 1].leave()
    world.kill(HOSTS - 1)
  }

  private async checkLogs({ records }: Books): Promise<void> {
    const keys = [...records].flatMap(([key, { logs }]) => (logs ? [key] : []))
    const counts = await Promise.all(keys.map((key) => this.front.get(key).countEntries()))
    forbid(
      counts.some((count) => count !== 1),
      'a restored log has changed',
    )
  }

  private async require(holds: () => boolean, until: number, violation: string): Promise<void> {
    while (!holds()) {
      forbid(this.world.now >= until, violation)
      await this.world.sleep(Math.min(500, Math.ceil((until - this.world.now) / 100)))
    }
  }
}
