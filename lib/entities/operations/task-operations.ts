import type { Cluster, ClusterRing } from '../../index.js'
import { type RowLocation, addOperations } from '../backups/index.js'
import type { EntityTasks, TaskListOptions } from '../definition/task-operation-types.js'
import type { EntityHost } from '../host/entity-host.js'
import { TaskListing } from './task-listing.js'
import { type TaskEndpoint, listTasks } from './task-selection.js'

/** Serves the operations on stored tasks to the admin server and to other members, and returns them. */
export function serveTaskOperations(
  cluster: Cluster,
  ring: ClusterRing,
  host: EntityHost,
  location: RowLocation,
): Pick<EntityTasks, 'list'> {
  const listing = new TaskListing(ring, host, location)
  const endpoint: TaskEndpoint = { page: (options, cursor) => listing.page(options, cursor) }
  addOperations(cluster, ring, {
    'tasks.list': ({ cursor, ...options }: TaskListOptions & { cursor?: string }) =>
      listing.page(options, cursor),
  })
  return {
    list(options = {}) {
      listing.check(options)
      return listTasks(endpoint, options)
    },
  }
}
