// Compares the counters of the entity runtime with a census of the objects that they count. The two
// must agree at any moment, so a test need not finish its calls before it ends.
import { type EntityType, openTypes } from '../../lib/entities/entity-type.js'
import type { ActiveEntity } from '../../lib/entities/host/active-entities.js'
import type { EntityHost } from '../../lib/entities/host/entity-host.js'
import type { Job } from '../../lib/entities/host/lane-host.js'
import { MemoryBoard } from '../../lib/entities/stores/memory/memory-board.js'
import { FunctionWorker } from '../../lib/entities/tasks/owner/function-worker.js'
import type { Cluster } from '../../lib/index.js'

/** The name of a counter, its value, and the value that the census has found. */
type Count = readonly [name: string, counted: number, found: number]

const sum = <T>(items: Iterable<T>, valueOf: (item: T) => number): number => {
  return [...items].reduce((total, item) => total + valueOf(item), 0)
}
const bytesOf = ({ bytes }: { readonly bytes: number }): number => bytes

/** Describes each counter of a member that holds something for which no owner exists. */
export function leaksOf(cluster: Cluster): string[] {
  const types = [...openTypes(cluster).values()]
  return [...accountCounts(cluster, types), ...types.flatMap(({ host }) => hostCounts(host))]
    .filter(([, counted, found]) => counted !== found)
    .map(([name, counted, found]) => `"${cluster.id}" counts ${counted} ${name}, but has ${found}`)
}

function accountCounts(cluster: Cluster, types: readonly EntityType[]): Count[] {
  const { memory } = cluster
  const busy = types.flatMap(({ host }) => busyEntitiesOf(host))
  const calls = types
    .flatMap((type) => type['deadlines']['list']())
    .filter((one) => 'isRoot' in one)
  const counts: Count[] = [
    ['serving bytes', memory.servingBytes, sum([...busy, ...busy.flatMap(jobsOf)], bytesOf)],
    // A link holds results only until it has drained, which the check waits for.
    [
      'result bytes',
      memory.resultBytes,
      sum(busy.flatMap(jobsOf), (job: any) => job.resultBytes ?? 0),
    ],
    ['outgoing bytes', memory.outgoingBytes, sum(calls as never[], bytesOf)],
    ['cached bytes', memory.cacheBytes, sum(memory.caches, bytesOf)],
    ['output bytes', memory.outputBytes, sum(memory.outputs, bytesOf)],
  ]
  if (cluster.closed) counts.push(['stored bytes', memory.storedBytes, 0])
  // Room is granted only to a lane that has something to commit.
  if (types.some(({ host }) => host.room) && busy.every(({ lane }) => lane!['isSettled']))
    counts.push(['granted bytes', MemoryBoard.of(cluster).grantedBytes, 0])
  return counts
}

function hostCounts(host: EntityHost): Count[] {
  const { scheduler, work, definition } = host
  const turns = busyEntitiesOf(host).flatMap(({ lane }) => lane!['running']?.turn ?? [])
  const lenders = turns.filter((turn) => turn.nested?.pending)
  const entities = host['entities']
  const idle = entities['cache'].all().filter(({ lane }) => lane === undefined)
  const { groups, throttles, promotions } = work.tasks.backlog as any
  const workers = [...work['entities'].keys()].flatMap((key) => work.workersOf(key))
  const counted = [...workers.filter((one) => one instanceof FunctionWorker), ...promotions]
  const running = counted.filter(({ uncount }) => uncount).length
  const counts: Count[] = [
    ['running turns', scheduler.turns, turns.length],
    ['lent places', scheduler.lenders, lenders.length],
    ['bytes of idle entities', entities.bytes, sum(idle, bytesOf)],
    ['running tasks in groups', sum(groups.counts.values(), Number), groups.isUsed ? running : 0],
    // A run whose entity has moved is counted for a few seconds longer, which the check waits for.
    ['running tasks in limits', throttles.runs.size, running],
    [
      'bytes of running tasks',
      sum((work.tasks.backlog as any).running.values(), Number),
      sum(counted, (one) => (one.uncount ? one.argumentBytes : 0)),
    ],
    [
      'admitted tasks',
      sum(throttles.allowances.values(), ({ admitted }: any) => admitted),
      sum(throttles.all, ({ admitted, allowances }: any) => admitted.size * allowances.length),
    ],
  ]
  return counts.map(([name, value, found]) => [`${name} of "${definition.name}"`, value, found])
}

function busyEntitiesOf(host: EntityHost): ActiveEntity[] {
  const { cache, uncached } = host['entities'] as any
  return [...cache.all(), ...uncached.cells, ...uncached.others.values()].filter((one) => one?.lane)
}

function jobsOf({ lane }: ActiveEntity): Job[] {
  const { queue, running, waiting, committing } = lane as any
  return [...queue.jobs, running?.job, ...waiting, ...committing].filter((one) => one?.call)
}
