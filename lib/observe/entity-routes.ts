import { runOperation } from '../entities/backups/index.js'
import type { Cluster } from '../index.js'
import type { AdminResponse } from './status-endpoints.js'

/** The paths of the routes that return keys or state, and that therefore require the admin token. */
export const ENTITY_READ_PATHS: readonly string[] = [
  '/entities/keys',
  '/entities/inspect',
  '/entities/notable',
  '/tasks/list',
  '/tasks/rules',
  '/queues/keys',
  '/queues/jobs',
]

/**
 * Responds to one of `ENTITY_READ_PATHS`. An empty parameter is treated as absent.
 * @throws GyreError
 */
export async function readEntities(cluster: Cluster, url: URL): Promise<AdminResponse> {
  const query = Object.fromEntries([...url.searchParams].filter(([, value]) => value !== ''))
  const { type = '', key = '', prefix, cursor, limit, failing } = query
  if (url.pathname === '/entities/inspect') {
    return [
      200,
      await runOperation(cluster, type, 'inspect', { key, logEnds: query.logEnds === 'true' }),
    ]
  }
  if (url.pathname === '/entities/notable') {
    return [200, await runOperation(cluster, type, 'notable', {})]
  }
  if (url.pathname === '/queues/keys')
    return [200, await runOperation(cluster, type, 'queues.keys', {})]
  if (url.pathname === '/queues/jobs') {
    const [waitingFrom, setAsideFrom] = [query.waitingFrom, query.setAsideFrom].map(typed)
    const request = { key, waitingFrom, setAsideFrom, limit: typed(limit) }
    return [200, await runOperation(cluster, type, 'queues.jobs', request)]
  }
  if (url.pathname === '/tasks/rules') {
    return [200, await runOperation(cluster, type, 'tasks.rules', {})]
  }
  if (url.pathname === '/tasks/list') {
    // An empty name or group must not select all tasks, and the operation rejects unknown parameters.
    const { type: _type, ...options } = Object.fromEntries(url.searchParams)
    return [200, await runOperation(cluster, type, 'tasks.list', { ...options, cursor })]
  }
  const request = { prefix, cursor, limit: typed(limit), failing: typed(failing) }
  return [200, await runOperation(cluster, type, 'keys', request)]
}

/** Converts an integer or a boolean. The operation rejects a value of the wrong type. */
function typed(text: string): unknown {
  return /^(0|[1-9]\d{0,14}|true|false)$/.test(text) ? JSON.parse(text) : text
}
