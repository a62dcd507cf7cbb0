import { type GyreError, badOption } from '../../base/error.js'
import { type NamesOf, checkOption, checkOptionNames } from '../../base/option-validation.js'
import { entityName } from '../calls/call.js'
import {
  type Entity,
  type EntityStub,
  type EnvOf,
  type RegisteredEntities,
} from '../definition/entity.js'
import {
  type EntityDefinition,
  type EntityOptions,
  define,
} from '../definition/entity-definition.js'
import { logNamed } from '../logs/log-changes.js'
import { type EntityRecord, NO_FIELDS, emptyRecord, rowOf } from '../records/entity-record.js'
import { messageOf } from '../sockets/message.js'
import { NO_STORE } from '../stores/no-store.js'
import { fieldsOf, initialStateOf, withNewFields } from '../turns/missing-fields.js'
import { IsolatedType } from './isolated-type.js'
import { ignore } from './solitary-ring.js'
import { TaskControl } from './task-control.js'
import { LocalSocket, type TestSocket } from './test-socket.js'

/** Options of `testEntity()`. Those that `entities()` has too mean the same. */
export interface TestEntityOptions<Env = unknown, State = unknown> extends Pick<
  EntityOptions<Env, State>,
  'env' | 'fillMissingFields' | 'version' | 'migrate' | 'codec'
> {
  /**
   * The name of the entity type, which appears in errors and in the messages that are sent to it.
   * @default the name of the class
   */
  readonly name?: string | undefined
  /**
   * The entity's key.
   * @default 'test'
   */
  readonly key?: string | undefined
  /**
   * The state that is stored when the test starts. A field that it lacks is treated as a new field.
   * @default the entity has its initial state
   */
  readonly state?: State | undefined
  /**
   * Stores the state of an earlier version instead of `state`, so that a test can check `migrate`.
   * @default no earlier state is stored
   */
  readonly migrateFrom?: { readonly version: number; readonly state: unknown } | undefined
}

/** A message that an entity has committed with `this.send`. */
export interface SentMessage {
  /** The entity type of the receiver. */
  readonly type: string
  /** The key of the receiver. */
  readonly key: string
  readonly method: string
  /** The arguments. If only the receiver has a codec, they are the texts that the codec has produced. */
  readonly args: unknown[]
}

const OPTION_NAMES: NamesOf<TestEntityOptions> = {
  env: true,
  fillMissingFields: true,
  version: true,
  migrate: true,
  codec: true,
  name: true,
  key: true,
  state: true,
  migrateFrom: true,
}

/**
 * Runs one entity in a unit test, without a cluster, sockets or timers. Its turns are the same as in
 * production, including rollback and the checks of values. Nothing needs to be closed afterwards.
 *
 * @example
 * const cart = testEntity(Cart, { key: 'ann' })
 * await cart.stub.add('tea')
 * assert.deepEqual(cart.state, { items: ['tea'] })
 *
 * @throws GyreError `BAD_OPTION`, `BAD_KEY`, `BAD_VALUE`
 */
export function testEntity<E extends Entity>(
  Class: new () => E,
  options: TestEntityOptions<EnvOf<E>, E['state']> = {},
): TestEntity<E> {
  checkOptionNames(OPTION_NAMES, options, 'testEntity')
  const { name = Class?.name, key = 'test', state, migrateFrom, ...shared } = options
  // The test runner reports stray errors, so no listener is added to the process.
  const definition = define(name, Class, { ...shared, store: NO_STORE, containErrors: false })
  const { version } = definition
  if (migrateFrom === undefined) return new TestEntity(definition, key, { version, state })
  if (state !== undefined || migrateFrom?.state === undefined || version === 1) {
    const expected = 'a version and a state, the option version above 1, and no option state'
    throw badOption(`testEntity: migrateFrom requires ${expected}`)
  }
  const range = [1, version - 1] as const
  checkOption('testEntity: migrateFrom.version', { range, whole: true }, migrateFrom.version)
  return new TestEntity(definition, key, migrateFrom)
}

/** One entity in a unit test, as returned by `testEntity()`. It shows only what has been committed. */
export class TestEntity<E extends Entity> {
  /** Calls the entity's methods. */
  readonly stub: EntityStub<E>
  /**
   * A test double for the result of `entities()`. Pass it in the `env` of an entity that calls this
   * type or sends messages to it. It supports only `name`, `get` and `watch`.
   */
  readonly entities: RegisteredEntities<E>
  /** The messages that the entity has sent, oldest first. They are not delivered. */
  readonly messages: SentMessage[] = []
  /** What the entity and its tasks have broadcast, oldest first, even if no socket was connected. */
  readonly broadcasts: (string | Uint8Array)[] = []
  /** The errors that a cluster would emit as `fault` events. */
  readonly faults: GyreError[]
  private readonly key: string
  private readonly type: IsolatedType
  private readonly taskControl: TaskControl
  /** The identities of the messages that have been recorded. */
  private readonly recorded = new Set<string>()

  /** @internal Use `testEntity`. */
  constructor(
    definition: EntityDefinition,
    key: string,
    stored: { readonly version: number; readonly state: unknown },
  ) {
    this.key = key
    this.type = new IsolatedType(definition, (written, record) => {
      if (written !== key) return
      this.recordMessages(record)
      this.taskControl.update()
    })
    this.taskControl = new TaskControl(this.type, key)
    this.entities = this.type.handle as RegisteredEntities<E>
    this.stub = this.entities.get(key)
    this.faults = this.type.faults
    const state = definition.codec.encode(stored.state, 'testEntity', 'state')
    const record = { ...emptyRecord(), state, version: stored.version, removed: NO_FIELDS }
    this.type.table.set(key, rowOf(record, 'initial'))
    this.type.host.sockets.add(key, {
      id: '',
      data: undefined,
      isObserver: true,
      write: (bytes, isBinary) => void this.broadcasts.push(messageOf(bytes, isBinary)),
      close: ignore,
    })
  }

  /** A copy of the state that the next call will receive. It is the initial state if none is stored. */
  get state(): E['state'] {
    const { key, record } = this
    const { definition, guard } = this.type
    guard.check()
    const { codec, migrate, version } = definition
    let state = initialStateOf(definition, key)
    if (record.state !== '') {
      const stored = codec.decode(record.state)
      const unmigrated = fieldsOf(stored)
      const migrated = record.version === version ? stored : migrate?.(stored, record.version)
      state = withNewFields(definition, key, record, migrated, state, unmigrated)
    }
    return codec.decode(codec.encode(state, 'testEntity', 'state'))
  }

  /** Whether a state is stored. It is false before the first change, and after `destroy`. */
  get exists(): boolean {
    return this.record.state !== ''
  }

  /** When the alarm is due, in milliseconds since the Unix epoch, or undefined if none is set. */
  get alarmAt(): number | undefined {
    return this.record.alarm?.at
  }

  /** The tasks that have been started and have not ended, with their arguments. */
  get tasks(): { readonly name: string; readonly args: unknown[] }[] {
    return Object.entries(this.record.tasks ?? {}).flatMap(([name, list]) => {
      const running = list.filter(({ outcome }) => outcome === undefined)
      return running.map(({ args }) => ({ name, args: args.map((text) => this.decode(text)) }))
    })
  }

  /** Resolves with the values in the `EntityLog` of this name, oldest first. */
  async log(name: string): Promise<unknown[]> {
    const { key, type } = this
    const log = logNamed(this.record.logs, name)
    if (log === undefined) return []
    const { start, tailStart, tail } = log
    const older = start < tailStart ? await type.host.pages.read(key, log, start, tailStart) : []
    return [...older, ...tail.slice(Math.max(0, start - tailStart))].map((text) =>
      this.decode(text),
    )
  }

  /**
   * Runs the function of a task and then its callback, and resolves with the function's result. A task
   * never runs by itself. If the task has been stopped, only its callback runs. The result is undefined
   * if the task is stopped, replaced or interrupted.
   *
   * If the function throws, the promise rejects after the callback has run. If the callback throws, the
   * promise rejects, and the next `runTask` retries the callback.
   * The `retries` of a task run without their delays, and its `timeoutMs` does not apply.
   * @throws GyreError `BAD_OPTION` if the task has not been started
   */
  runTask(name: string): Promise<unknown> {
    return this.type.guard.during(() => this.taskControl.run(name))
  }

  /** Aborts the running tasks as a handoff does. `runTask` then starts their next attempt. */
  interruptTasks(): Promise<void> {
    return this.taskControl.interrupt()
  }

  /**
   * Runs the alarm now, whatever its time. An alarm never runs by itself. If the method throws, the
   * promise rejects with that error, and the alarm stays set for a retry.
   * @throws GyreError `BAD_OPTION` if no alarm is set
   */
  async runAlarm(): Promise<void> {
    const { alarmAt, key, type } = this
    if (alarmAt === undefined)
      throw badOption(`${this.name}: cannot run the alarm, because none is set`)
    const { alarmsFailed } = type.host.counters
    await type.guard.during(() => type.wake(key, alarmAt))
    if (type.host.counters.alarmsFailed > alarmsFailed) throw type.host.workError
  }

  /**
   * Connects a WebSocket client, and runs `onConnect`. `data` becomes `socket.data`. If the method
   * throws, the promise rejects with that error.
   */
  async connect(data: unknown = true): Promise<TestSocket> {
    const { key, type } = this
    const socket = new LocalSocket(data, (event) => type.runEvent(key, event))
    try {
      await socket.open()
    } catch (error) {
      type.host.sockets.delete(key, socket.connection)
      throw error
    }
    return socket
  }

  private get record(): EntityRecord {
    return this.type.table.recordOf(this.key)
  }

  private get name(): string {
    return entityName(this.type.definition.name, this.key)
  }

  private recordMessages({ outbox }: EntityRecord): void {
    for (const { type, key, method, args, caller, seq } of outbox) {
      if (this.recorded.has(`${caller} ${seq}`)) continue
      this.recorded.add(`${caller} ${seq}`)
      this.messages.push({ type, key, method, args: args.map((text) => this.decode(text)) })
    }
  }

  private decode(text: string): unknown {
    try {
      return this.type.definition.codec.decode(text)
    } catch {
      return text.slice(1)
    }
  }
}
