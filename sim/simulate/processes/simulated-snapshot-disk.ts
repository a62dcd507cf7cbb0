import type { SnapshotDisk } from '../../../lib/cluster/index.js'
import { sleep } from '../../../lib/runtime/index.js'
import type { UserProcess } from './user-process.js'

/** The virtual time until a write is durable, and the further time until the process knows it. */
const STEP_MS = 1

/**
 * Stores the snapshot of one process on its node's simulated disk, with the path as the key. If the
 * process exits during a write, its successor finds either the old or the new text.
 */
export function simulatedSnapshotDisk(
  instance: UserProcess,
  disk: Map<string, unknown>,
): SnapshotDisk {
  return {
    read: (path, parse) => parse(String(disk.get(path) ?? '')),
    async replace(path, text) {
      // A test may close the cluster of an exited process, whose timers never fire.
      if (!instance.alive) return
      await sleep(instance, STEP_MS)
      disk.set(path, text)
      await sleep(instance, STEP_MS)
    },
    // This disk never hangs.
    withTimeout: (_ms, writing) => writing,
  }
}
