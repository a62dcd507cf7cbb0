/**
 * Exposes the internals of the entity runtime so that the simulator can inject bugs. The package
 * does not export this module.
 */
export { EntityClient } from './client/entity-client.js'
export { EntityHost } from './host/entity-host.js'
export { EntityLane } from './host/entity-lane.js'
export { Outbox } from './host/outbox.js'
export { SocketRegistry } from './sockets/socket-registry.js'
export { Turn } from './turns/turn.js'
export { WakeScheduler } from './host/wake-scheduler.js'
export { CallbackWorker } from './tasks/callback-worker.js'
export { FunctionWorker } from './tasks/function-worker.js'
export { TaskLimiter } from './tasks/task-limiter.js'
export { TaskOutput } from './sockets/task-output.js'
export { TaskRun } from './tasks/task-run.js'
export { TaskRunner } from './tasks/task-runner.js'
export { TaskWorker } from './tasks/task-worker.js'
export { TurnTasks } from './tasks/turn-tasks.js'
export { LogTurn } from './logs/log-turn.js'
export { PageStore } from './logs/page-store.js'
export { MemoryTable } from './stores/memory/memory-table.js'
export { TableHealth } from './stores/memory/table-health.js'
export { HostAdmission } from './stores/admission/host-admission.js'
