import type { Cluster } from '../../index.js'

const loggers = new WeakMap<object, Pick<Cluster, 'log'>>()
const warned = new WeakSet<object>()

/** Sends the warning about a database client to the log of `cluster`. */
export function logClientWarnings(client: object | undefined, cluster: Pick<Cluster, 'log'>): void {
  if (client !== undefined) loggers.set(client, cluster)
}

/** Warns once that `client` cannot recover from some failure, however many stores use the client. */
export function warnAboutClient(client: object, message: string): void {
  if (warned.has(client)) return
  warned.add(client)
  const cluster = loggers.get(client)
  // A lease store does not know the members that use it.
  if (cluster === undefined) process.emitWarning(`gyre: ${message}`, 'GyreWarning')
  else cluster.log('warn', { event: 'database-client-limited' }, message)
}
