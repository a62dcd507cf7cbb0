/**
 * Entities: one object per key, which any member can call, and whose state survives a crash.
 *
 * @module
 */
export type { AdoptionResult, BackupOptions, ExportResult, ImportResult } from './backups/index.js'
export { adoptEntities } from './backups/index.js'
export { exportEntities, importEntities } from './entity-backups.js'
export { entities } from './entities.js'
export {
  type Entities,
  Entity,
  type EntitySender,
  type EntitySocket,
  type EntityStub,
  type EntityStubOptions,
  type EntityWatchOptions,
  type RegisteredEntities,
} from './definition/entity.js'
export type { EntityOptions } from './definition/entity-definition.js'
export type {
  EntityDetails,
  EntityError,
  EntityKeysOptions,
  EntityMessage,
  EntityRepair,
  EntityRepairResult,
  EntityTaskDetails,
} from './definition/operation-types.js'
export type {
  EntityTasks,
  ListedTask,
  TaskChangeOptions,
  TaskChangeResult,
  TaskListOptions,
  TaskSelector,
} from './definition/task-operation-types.js'
export type {
  TaskLimit,
  TaskRule,
  TaskRuleOperations,
  TaskRuleOptions,
  TaskRules,
} from './definition/task-rule-types.js'
export { EntityLog, type EntityLogEntry, type EntityLogReadOptions } from './logs/entity-log.js'
export { memoryStore, type MemoryStoreOptions } from './stores/memory/memory-store.js'
export {
  EntityTask,
  type EntityTaskOptions,
  type TaskContext,
  type TaskOutcome,
} from './tasks/declaration/entity-task.js'
export { queue } from './queue.js'
export type { FailedJob, JobContext, Queue, QueueOptions } from './queues/queue-types.js'
export { outsideTurn } from './turns/turn-context.js'
export type { EntityCodec } from './records/value-codec.js'
export type {
  EntityRow,
  EntityStore,
  EntityStoreContext,
  EntityTable,
  KeyPage,
  KeyPageRequest,
} from './stores/entity-store.js'
export {
  entityStoreTests,
  type EntityStoreTest,
  type EntityStoreTestOptions,
} from './stores/store-conformance.js'
export {
  type SentMessage,
  type TestEntity,
  testEntity,
  type TestEntityOptions,
} from './unit-tests/test-entity.js'
export type { TestSocket } from './unit-tests/test-socket.js'
