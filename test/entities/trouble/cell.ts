import assert from 'node:assert/strict'
import {
  type Entities,
  type EntityDetails,
  type EntityOptions,
  type EntityRepair,
  type EntityStore,
  type EntityTable,
  entities,
  exportEntities,
  importEntities,
  memoryStore,
} from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'
import type { SimulatedNode } from '../../../sim/index.js'
import { sharedDatabaseOf } from '../../../sim/simulate/world/shared-database.js'
import { sleep } from '../members.js'
import { Hosts, withHosts, within } from './hosts.js'
import { KINDS, type Kind, STEPS, Subject, type SubjectEnv, TIMEOUT_MS } from './kinds.js'

const TYPE = 'subjects'
export const KEY = 'ann'
/** The time that a failover and the next poll of the store may add to any documented delay. */
const FAILOVER_MS = 9_000
/** The problems that concern the cluster instead of the work. */
const CLUSTER_PROBLEMS = /^(ALONE|BACKUPS_|MEMBERS_|CLOCK)/

/** One run of the work's code, as recorded outside gyre. */
export interface Run {
  readonly node: number
  readonly signal: AbortSignal | undefined
  readonly startedAtMs: number
}

/** What must be true once the trouble is over. */
export interface Expectation {
  readonly maxRuns: number
  /** The longest documented delay before the last run starts. */
  readonly delayMs?: number
  /** How the work ends. The default is one success. */
  readonly end?: RegExp | 'removed'
}

/** Starts the work, disturbs it, and resolves when the disturbance is over. */
export type Trouble = (cell: Cell) => Promise<Expectation>

interface CellOptions {
  readonly kind: string
  readonly store: 'database' | 'memory'
  readonly seed: number
  /** The path of the backup. */
  readonly file: string
  /** Further options of the type. */
  readonly type?: Pick<EntityOptions, 'maxTasks' | 'taskGroup'> | undefined
}

/** Runs one kind of work through one trouble on three members, using only the public API. */
export class Cell {
  readonly hosts = new Hosts<Subject>()
  readonly options: CellOptions
  readonly kind: Kind
  readonly runs: Run[] = []
  /** The duration of a healthy run. */
  runMs = 2_000
  /** Runs at the start of each run. */
  misbehave: ((run: Run) => unknown) | undefined
  outage: 'requests' | 'responses' | undefined
  /** Whether the store has received the work's end. A request could wake overlooked work. */
  hasEnded = false
  /** The key of the entity in which the work runs. */
  target = KEY
  /** The number of times that the function before a remote task's callback has run. */
  private preludes = 0

  constructor(options: CellOptions) {
    this.options = options
    this.kind = KINDS[options.kind]
  }

  get latest(): Run {
    return this.runs.at(-1)!
  }

  is(...families: Kind['family'][]): boolean {
    return families.includes(this.kind.family)
  }

  /** @throws AssertionError if a guarantee is violated */
  check(trouble: Trouble): Promise<void> {
    const { hosts, options } = this
    return withHosts(hosts, { seed: options.seed, open: this.open }, async () => {
      if (this.is('message')) this.target = this.findKey(this.kind.isLocal)
      for (const key of [KEY, this.target]) await hosts.ask(({ type }) => type.get(key).save(''))
      const blocker = this.kind.runner === 'elsewhere' && this.findKey(true)
      if (blocker) await hosts.ask(({ type }) => type.get(blocker).block())
      const expectation = await trouble(this)
      this.misbehave = this.outage = undefined
      if (blocker) await this.repair({ action: 'delete' }, blocker)
      await this.audit(expectation)
    })
  }

  /** Starts the work, and resolves during its first run. Beside other tasks, it may run anywhere. */
  async start(hasNeighbours = false): Promise<void> {
    const owner = this.hosts.ownerOf(KEY)
    // The work may end the calling process before the response arrives.
    void this.hosts.ask(({ type }) => type.get(KEY).start(this.options.kind, this.target))
    await this.expectRun(1)
    if (!this.is('function') || hasNeighbours) return
    const isRemote = this.runs[0].node !== owner
    assert.equal(isRemote, this.kind.runner === 'elsewhere', 'the task runs on the wrong member')
  }

  async expectRun(number: number, delayMs = 0): Promise<void> {
    const hasRun = await within(delayMs + FAILOVER_MS, () => this.runs.length >= number)
    assert(hasRun, `run ${number} has not started in time`)
  }

  async expectEnd(delayMs = 0): Promise<void> {
    const limitMs = delayMs + FAILOVER_MS + this.runMs
    const hasEnded = await within(limitMs, () => this.hasEnded)
    assert(hasEnded, `the work has not ended within ${limitMs} ms (runs: ${this.runs.length})`)
  }

  /** Waits until every member reports a problem. */
  async expectProblem(code: RegExp, withinMs = 75_000): Promise<void> {
    const isReported = () => this.hosts.problems().every((codes) => code.test(codes.join()))
    assert(await within(withinMs, isReported, 2_000), `the status lacks ${code}`)
  }

  /** Waits until the status reports the work, and the operator can find its key. */
  async expectReport(key = KEY): Promise<void> {
    const { family } = this.kind
    const subject = { alarm: /ALARMS_/, message: /MESSAGES_/, page: /LOG/ }[family as string]
    await this.expectProblem(subject ?? /TASKS_/)
    assert((await this.hosts.failingKeys()).includes(key), 'the key is not listed as failing')
  }

  async expectTask(status: 'waiting' | 'running'): Promise<void> {
    if (!this.is('function')) return
    const shown = (await this.inspect()).tasks[0]?.status
    assert.equal(shown, status, `inspect shows a ${status} task as ${shown}`)
  }

  inspect(key = KEY): Promise<EntityDetails> {
    return this.hosts.ask(({ type }) => type.inspect(key))
  }

  async repair(repair: EntityRepair<Subject['state']>, key = KEY): Promise<void> {
    await this.hosts.ask(({ type }) => type.repair(key, repair))
  }

  export(): Promise<void> {
    const { file } = this.options
    return this.withFiles((cluster) => exportEntities(cluster, TYPE, file, { overwrite: true }))
  }

  import(): Promise<void> {
    const { file } = this.options
    return this.withFiles((cluster) => importEntities(cluster, file, { overwrite: true }))
  }

  /** Stops virtual time during file operations, which take real time. */
  private async withFiles(operation: (cluster: Cluster) => Promise<unknown>): Promise<void> {
    const progress = { isDone: false }
    const done = this.hosts.ask(({ cluster }) => operation(cluster))
    void Promise.allSettled([done]).then(() => (progress.isDone = true))
    while (!progress.isDone) {
      const isBusy = process.getActiveResourcesInfo().some((name) => /^(FS|Close)Req/.test(name))
      await this.hosts.world.sleep(isBusy ? 0 : 0.25)
    }
    await done
  }

  private async audit({ maxRuns, delayMs = 0, end }: Expectation): Promise<void> {
    const { hosts, runs } = this
    await (end === 'removed' ? sleep(delayMs) : this.expectEnd(delayMs))
    await sleep(FAILOVER_MS)
    const ends = this.is('page')
      ? await hosts.ask(({ type }) => type.get(KEY).readLog())
      : (((await this.inspect(this.target)).state as Subject['state'])?.ends ?? [])
    const expected = end === 'removed' ? /^$/ : (end ?? /^completed$/)
    assert(ends.length <= 1 && expected.test(ends.join()), `the work has ended as [${ends}]`)
    await this.expectNoWork(delayMs)
    assert(runs.length <= maxRuns, `the work ran ${runs.length} times, but ${maxRuns} suffice`)
    assert(this.preludes <= 1, 'a finished function has run again')
    const left = () =>
      hosts
        .problems()
        .flat()
        .filter((code) => !CLUSTER_PROBLEMS.test(code))
    if (end instanceof RegExp) return
    assert(await within(30_000, () => left().length === 0, 2_000), `the status keeps ${left()}`)
  }

  /** A message or a page can take effect one backoff before its entity learns of that. */
  private async expectNoWork(delayMs: number): Promise<void> {
    for (let leftMs = delayMs; ; leftMs -= 5_000) {
      const { alarm, outbox, tasks, logs = [] } = await this.inspect()
      const left = [alarm ?? [], outbox, tasks, logs.filter(({ pages }) => pages === 0)].flat()
      if (left.length === 0) return
      assert(leftMs > 0, `work remains: ${JSON.stringify(left)}`)
      await sleep(5_000)
    }
  }

  private findKey(sharesSlot = false): string {
    const { hosts } = this
    const { ring } = hosts.ask(({ type }) => type)
    return Array.from({ length: 200 }, (_, at) => `bob${at}`).find((key) => {
      if (sharesSlot) return ring.slotOf(key) === ring.slotOf(KEY)
      return hosts.ownerOf(key) !== hosts.ownerOf(KEY)
    })!
  }

  private readonly open = (cluster: Cluster, node: SimulatedNode): Entities<Subject> => {
    const work: SubjectEnv['work'] = async (signal, afterStep) => {
      const run = { node: node.index, signal, startedAtMs: this.hosts.world.now }
      this.runs.push(run)
      await this.misbehave?.(run)
      for (let step = 0; step < STEPS; step++) {
        await sleep(this.runMs / STEPS)
        signal?.throwIfAborted()
        await afterStep?.()
      }
    }
    const env = { work, countPrelude: (): void => void this.preludes++ } as SubjectEnv
    const real =
      this.options.store === 'memory' ? memoryStore({ backups: 2 }) : sharedDatabaseOf(node)
    const store: EntityStore = {
      shared: real.shared,
      open: (context) => {
        return this.observe(real.open(context), context.type.startsWith('gyre:pages:'), env)
      },
    }
    const maxTasks = this.kind.runner === 'elsewhere' ? 1 : undefined
    const options = { store, env, maxTasks, timeoutMs: TIMEOUT_MS, ring: { slots: 8 } }
    return (env.subjects = entities(cluster, TYPE, Subject, {
      store: memoryStore(),
      ...options,
      ...this.options.type,
    }))
  }

  private observe(table: EntityTable, hasPages: boolean, env: SubjectEnv): EntityTable {
    const request = async <T>(operation: () => Promise<T>): Promise<T> => {
      if (this.outage !== 'requests') return operation()
      await sleep(1)
      throw new Error('the store is unavailable')
    }
    return {
      load: (...args) => request(() => table.load(...args)),
      due: (...args) => request(() => table.due(...args)),
      keys: (...args) => request(() => table.keys(...args)),
      close: () => table.close?.(),
      commit: async (key, etag, row) => {
        if (row && hasPages) await env.work()
        const isStored = await request(() => table.commit(key, etag, row))
        if (isStored && row) this.hasEnded ||= hasPages || row.data.includes('"ends":["')
        if (this.outage === 'responses') throw new Error('the response was lost')
        return isStored
      },
    }
  }
}
