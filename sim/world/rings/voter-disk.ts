import type { VoterMemory } from '../../../lib/ownership/index.js'
import type { ProcessRuntime } from '../process-runtime.js'

/** The longest that each of the two steps of a write takes. */
const MAX_STEP_MS = 2.5

/**
 * Disk of a voter. A write has two steps, as in lib/files: once the new file has its name, the next process
 * finds it; once the folder is synced, it outlasts a loss of power.
 */
export class VoterDisk {
  found: VoterMemory | undefined
  synced: VoterMemory | undefined

  /** Forgets the names that were not synced. */
  losePower(): void {
    this.found = this.synced
  }
}

interface DiskWriterParts {
  readonly disk: VoterDisk
  readonly runtime: Pick<ProcessRuntime, 'after' | 'part'>
}

/** Writes the memory of one life of a voter to its disk. A process that ends earlier has not written. */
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

  /** Writes the memory of now, after the write before it. */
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
