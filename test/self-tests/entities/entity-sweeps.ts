import type { Fault } from '../../../sim/plans/plan.js'
import type { SimulateOptions } from '../../../sim/simulate/world/simulate-options.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import type { NamedSimulation } from '../../../sim/runs/catalogue.js'
import { type CallIdPlan, CallIdRun } from './call-id-run.js'
import { METER_NODES } from './call-ids/meter-service.js'
import { DEPARTURE_NODES, type Departure, DepartureRun } from './departure-run.js'
import { EntitySweep } from './entity-sweep.js'
import { INTERRUPTION_NODES, type Interruption, InterruptionRun } from './interruption-run.js'
import { FairnessRun, type FairnessTrouble } from './fairness-run.js'
import { FAIRNESS_NODES } from './fairness/render-service.js'
import {
  HOUR_MS,
  ISOLATION_CASES,
  type IsolationPlan,
  isolationPlan,
} from './isolation/isolation-plan.js'
import { IsolationRun } from './isolation/isolation-run.js'
import { ISOLATION_NODES } from './isolation/subject-service.js'
import { MEMORY_NODES, MemoryRun } from './memory/memory-run.js'
import { type ObjectPlan, ObjectRun } from './object-run.js'
import { OBJECT_NODES } from './objects/list-service.js'
import { type OrderPlan, OrderRun } from './order-run.js'
import { SHOP_NODES } from './orders/shop-service.js'
import { OVERLOAD_CASES, overloadPlan } from './overload/overload-plan.js'
import { OVERLOAD_NODES, OverloadRun } from './overload/overload-run.js'
import { PROCEDURE_CASES, type ProcedurePlan, procedurePlan } from './procedure-plan.js'
import { ProcedureRun } from './procedure-run.js'
import { type QueuePlan, QueueRun } from './queue-run.js'
import { QUEUE_NODES } from './queues/queue-service.js'
import { RUNNER_NODES } from './runners/job-service.js'
import type { RunnerFault } from './runners/runner-faults.js'
import { RunnerSweep } from './runner-sweep.js'
import { PAIRS, type SequencePlan, sequencePlan } from './sequence-plan.js'
import { SEQUENCE_NODES, SequenceRun } from './sequence-run.js'
import { STREAMING_NODES, type StreamingEvent, StreamingRun } from './streaming-run.js'
import { durationOf, MAX_MEMBERS, type SweepKind, type SweepPlan, sweepPlan } from './sweep-plan.js'
import { WATCHER_NODES, type WatcherEvent, WatcherRun } from './watcher-run.js'

const DESCRIPTIONS: Readonly<Record<SweepKind, string>> = {
  restarts: 'entities in memory lose nothing and fail no call during kills, restarts and scaling',
  faults: 'entities in memory stay linearizable under arbitrary faults, and report any loss',
  database: 'entities in a database stay linearizable under arbitrary faults, and lose nothing',
  aged: 'entities in memory keep their guarantees after eleven minutes of kills and restarts',
}

/** A run that disturbs a service and audits it. */
interface Run {
  readonly service: { serve(node: SimulatedNode): Promise<void> }
  run(): Promise<void>
}

/** The service of the run to which a node belongs. */
const services = new WeakMap<SimulatedNode, Run['service']>()

/** Returns a simulation whose nodes serve the run that `runOf` creates. */
export function shipped(
  says: string,
  options: Pick<SimulateOptions, 'nodes' | 'durationMs' | 'limitMs' | 'checks' | 'allow'>,
  runOf: (world: SimulatedWorld) => Run,
): NamedSimulation {
  const program = (node: SimulatedNode): Promise<void> => {
    return (services.get(node) as Run['service']).serve(node)
  }
  const main = (world: SimulatedWorld): Promise<void> => {
    const run = runOf(world)
    for (let index = 0; index < world.nodes; index++) services.set(world.node(index), run.service)
    return run.run()
  }
  // Other sweeps check membership and ownership, and those checks require stable ids.
  return { says, options: { ...options, checks: false, program }, main }
}

/** Returns an entity sweep with the plans that `planOf` derives from the seeds. */
export function sweepCheck(kind: SweepKind, planOf: (seed: number) => SweepPlan): NamedSimulation {
  const options = { nodes: MAX_MEMBERS, durationMs: durationOf(kind) }
  const runOf = (world: SimulatedWorld): Run => new EntitySweep(world, planOf(world.seed))
  const faultsFor = (seed: number): readonly Fault[] => planOf(seed).faults
  return { ...shipped(DESCRIPTIONS[kind], options, runOf), faultsFor }
}

/** Returns the check of sequences with the plans that `planOf` derives from the seeds. */
export function sequenceCheck(planOf: (seed: number) => SequencePlan): NamedSimulation {
  return shipped(
    `entities in memory survive each pair of ordinary events (seeds 1 to ${PAIRS}), and random triples`,
    { nodes: SEQUENCE_NODES },
    (world) => new SequenceRun(world, planOf(world.seed)),
  )
}

/** Returns the check of procedures with the plans that `planOf` derives from the seeds. */
export function procedureCheck(planOf: (seed: number) => ProcedurePlan): NamedSimulation {
  return shipped(
    `rollouts, repairs and imports damage no entity during any fault (seeds 1 to ${PROCEDURE_CASES})`,
    { nodes: SEQUENCE_NODES },
    (world) => new ProcedureRun(world, planOf(world.seed)),
  )
}

/** Returns the check of a streaming task, with these events or with random events. */
export function streamingCheck(events?: readonly StreamingEvent[]): NamedSimulation {
  return shipped(
    'a task replays its output once, contains its stray errors, and waits only after repeated crashes',
    // The run itself judges which errors may end a process.
    { nodes: STREAMING_NODES, limitMs: HOUR_MS, allow: ['failed-processes'] },
    (world) => new StreamingRun(world, events),
  )
}

/** Returns the check of runners, with this fault or with the faults that the seed selects. */
export function runnerCheck(fault?: RunnerFault): NamedSimulation {
  return shipped(
    'a task on another member ends once, although its runner, its owner or their link fails',
    { nodes: RUNNER_NODES },
    (world) => new RunnerSweep(world, fault),
  )
}

/** Returns the fairness check for the given trouble. By default, the seed selects the trouble. */
export function fairnessCheck(trouble?: FairnessTrouble): NamedSimulation {
  return shipped(
    'a failing worker, bad inputs, a burst, rare crashes or an isolated host harm no healthy task',
    { nodes: FAIRNESS_NODES, limitMs: HOUR_MS },
    (world) => new FairnessRun(world, trouble),
  )
}

/** Returns the check of watchers, with only this event or with random events. */
export function watcherCheck(event?: WatcherEvent): NamedSimulation {
  return shipped(
    'a watcher sees no gap, repetition or uncommitted broadcast between two reconnections',
    { nodes: WATCHER_NODES, limitMs: HOUR_MS },
    (world) => new WatcherRun(world, event),
  )
}

/** Returns the check of interruptions, with this plan or with a random plan. */
export function interruptionCheck(plan?: Interruption): NamedSimulation {
  return shipped(
    'a member that loses its network for up to 25 s fails no call or request, and ends no watcher',
    { nodes: INTERRUPTION_NODES, limitMs: HOUR_MS },
    (world) => new InterruptionRun(world, plan),
  )
}

/** Returns the check of departures, with this plan or with a random plan. */
export function departureCheck(plan?: Departure): NamedSimulation {
  return shipped(
    'a leave loses no entity in memory while one member is paused and the others are drained',
    { nodes: DEPARTURE_NODES, limitMs: HOUR_MS },
    (world) => new DepartureRun(world, plan),
  )
}

/** Returns the check of call ids, with this plan or with a random plan. */
export function callIdCheck(plan?: CallIdPlan): NamedSimulation {
  return shipped(
    'each id of a call has one outcome and one effect during kills, partitions, deploys and full restarts',
    { nodes: METER_NODES, limitMs: HOUR_MS },
    (world) => new CallIdRun(world, plan),
  )
}

/** Returns the check of repeated turns, with this plan or with a random plan. */
export function orderCheck(plan?: OrderPlan): NamedSimulation {
  return shipped(
    'methods that branch, compensate and compete conserve money, unless they fail with CALL_LOST',
    { nodes: SHOP_NODES, limitMs: HOUR_MS },
    (world) => new OrderRun(world, plan),
  )
}

/** Returns the check of queues, with this plan or with a random plan. */
export function queueCheck(plan?: QueuePlan): NamedSimulation {
  return shipped(
    'the jobs of each key run in order, and none is lost, during crashes, partitions, deploys and stops',
    { nodes: QUEUE_NODES, limitMs: 2 * HOUR_MS },
    (world) => new QueueRun(world, plan),
  )
}

/** Returns the check of stored objects, with this plan or with a random plan. */
export function objectCheck(plan?: ObjectPlan): NamedSimulation {
  return shipped(
    'stored objects lose no confirmed change, and keep running, during crashes, partitions and stops',
    { nodes: OBJECT_NODES, limitMs: HOUR_MS },
    (world) => new ObjectRun(world, plan),
  )
}

const OVERLOAD: NamedSimulation = {
  says: `an overloaded type keeps serving at capacity, says so, and recovers (seeds 1 to ${OVERLOAD_CASES})`,
  options: { nodes: OVERLOAD_NODES, checks: false },
  main: (world) => new OverloadRun(world, overloadPlan(world.seed)).run(),
}

const MEMORY: NamedSimulation = {
  says: 'hosts with little memory refuse growth and backups, and lose nothing that has room',
  options: { nodes: MEMORY_NODES, checks: false },
  main: (world) => new MemoryRun(world).run(),
}

/** Returns the isolation check with the plans that `planOf` derives from the seeds. */
export function isolationCheck(planOf: (seed: number) => IsolationPlan): NamedSimulation {
  return shipped(
    `misbehaving entities cost other keys neither data nor latency (seeds 1 to ${ISOLATION_CASES})`,
    // The run itself counts the processes that exit.
    { nodes: ISOLATION_NODES, limitMs: 2 * HOUR_MS, checks: false, allow: ['failed-processes'] },
    (world) => new IsolationRun(world, planOf(world.seed)),
  )
}

/** The built-in simulations that check entities, by name. */
export const ENTITY_SWEEPS: ReadonlyMap<string, NamedSimulation> = new Map([
  ...(Object.keys(DESCRIPTIONS) as SweepKind[]).map((kind) => {
    return [`entities-${kind}`, sweepCheck(kind, (seed) => sweepPlan(kind, seed))] as const
  }),
  ['entities-sequences', sequenceCheck(sequencePlan)],
  ['entities-procedures', procedureCheck(procedurePlan)],
  ['entities-tasks', streamingCheck()],
  ['entities-runners', runnerCheck()],
  ['entities-fairness', fairnessCheck()],
  ['entities-watchers', watcherCheck()],
  ['entities-interruptions', interruptionCheck()],
  ['entities-departures', departureCheck()],
  ['entities-call-ids', callIdCheck()],
  ['entities-orders', orderCheck()],
  ['entities-queues', queueCheck()],
  ['stored-objects', objectCheck()],
  ['entities-overload', OVERLOAD],
  ['entities-memory', MEMORY],
  ['entities-isolation', isolationCheck(isolationPlan)],
])
