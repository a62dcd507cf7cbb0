import type { Private } from '../../sockets/node-internals.js'
import { runOutside } from '../context/process-context.js'
import { trackCleanup } from '../context/real-cleanup.js'
import { finishes } from '../thread-pool/background-jobs.js'
import { LevelDatabases } from './level-databases.js'
import { SqliteDatabases } from './sqlite-databases.js'

interface Databases {
  readonly view: object
  close(): Promise<void>
}

/**
 * The embedded databases of one process. The kernel releases the locks of a real process when it exits,
 * but simulated processes share one real process, so their databases must be closed instead.
 */
export class EmbeddedDatabases {
  private readonly byModule = new Map<string, Databases>()

  /** Returns the process's version of a shared module, which differs only for a known database. */
  viewOf(name: string, shared: unknown): unknown {
    const databases = this.byModule.get(name) ?? databasesOf(name, Object(shared))
    if (databases === undefined) return shared
    this.byModule.set(name, databases)
    return databases.view
  }

  /** Starts to close all databases, and returns whether the process has loaded any driver. */
  dispose(): boolean {
    const all = [...this.byModule.values()]
    this.byModule.clear()
    // LevelDB releases its lock in real time.
    for (const databases of all) trackCleanup(runOutside(() => finishes(databases.close())))
    return all.length > 0
  }
}

/** An addon is recognised by its exports, because the name of its file depends on the build. */
function databasesOf(name: string, shared: Private): Databases | undefined {
  if (name === 'node:sqlite') return new SqliteDatabases(shared)
  if (!name.endsWith('.node')) return undefined
  if (shared.Database && shared.StatementIterator) return new SqliteDatabases(shared)
  return shared.db_init && shared.iterator_init ? new LevelDatabases(shared) : undefined
}
