// Lets the soak and the benchmark gate find a missing program before they start a check.
import { programNamed } from './programs.js'
import { withoutNamespaces } from './namespace.js'
import { noBouncer, noPostgres } from './postgres.js'
import { noRedis } from './redis.js'

function withoutPrograms(...names: readonly string[]): string | undefined {
  try {
    for (const name of names) programNamed(name)
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}

const REQUIREMENTS = {
  postgres: () => noPostgres,
  pgbouncer: () => noBouncer,
  redis: () => noRedis,
  namespaces: withoutNamespaces,
  compose: () => withoutPrograms('docker-compose'),
  kubernetes: () => withoutPrograms('etcd', 'kube-apiserver', 'kube-controller-manager'),
}

/** Returns a message for each requirement that this machine does not meet. */
export function findMissing(needs: readonly (keyof typeof REQUIREMENTS)[] = []): string[] {
  return needs.flatMap((name) => REQUIREMENTS[name]() || [])
}
