import type { VoterMemory } from '../../../lib/ownership/index.js'
import type { ProcessRuntime } from '../process-runtime.js'

/** Maximum duration of each of the two steps of a write (rename and directory sync). */
const MAX_STEP_MS = 2.5

/**
 * The simulated disk of a voter. As in lib/files, a write has two steps. After the rename, a
 * restarted process reads the new file (`found`). After the directory sync, the file also survives
 * a power failure (`synced`).
 */
export class VoterDisk {
  found: VoterMemory | undefined
  synced: VoterMemory | undefined

  /** Simulates a power failure by undoing any rename that has not been synced. */
  losePower(): void {
    this.found = this.synced
  }
}

interface DiskWriterParts {
  readonly disk: VoterDisk
  readonly runtime: Pick<ProcessRuntime, 'after' | 'part'>
}

/**
 * Persists the voter state of one process instance to its simulated disk. If the process exits
 * during a write, the remaining steps never happen.
 */
export class VoterDiskWriter {
  private readonly parts: DiskWriterParts
  private memory: VoterMemory | undefined
  private waiting: ((isKept: boolean) => void)[] = []
  private isWriting = false

  constructor(parts: DiskWriterParts) {
    this.parts = parts
    this.memory = parts.disk.found
  }

  get isUnwritten(): boolean {
    return this.memory !== this.parts.disk.synced
  }

  remember(memory: VoterMemory): void {
    this.memory = memory
  }

  /** Persists the current state after any write in progress has finished, and then calls `then`. */
  whenKept(then: (isKept: boolean) => void): void {
    this.waiting.push(then)
    if (!this.isWriting) this.write()
  }

  private write(): void {
    const { memory, waiting } = this
    const { disk, runtime } = this.parts
    this.waiting = []
    this.isWriting = true
    runtime.after(runtime.part() * MAX_STEP_MS, () => {
      disk.found = memory
      runtime.after(runtime.part() * MAX_STEP_MS, () => {
        disk.synced = memory
        this.isWriting = false
        for (const then of waiting) then(true)
        if (this.waiting.length > 0 && !this.isWriting) this.write()
      })
    })
  }
}
