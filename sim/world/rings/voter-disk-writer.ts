import type { VoterMemory } from '../../../lib/rings/ownership/index.js'
import type { ProcessRuntime } from '../process-runtime.js'
import type { VoterDisk } from './voter-disk.js'

/** Maximum duration of each of the two steps of a write (rename and directory sync). */
const MAX_STEP_MS = 2.5

type WriterRuntime = Pick<ProcessRuntime, 'after' | 'randomFraction'>

/**
 * Persists the voter state of one process instance to its simulated disk. If the process exits
 * during a write, the remaining steps never happen.
 */
export class VoterDiskWriter {
  private readonly disk: VoterDisk
  private readonly runtime: WriterRuntime
  private memory: VoterMemory | undefined
  private waiting: ((isPersisted: boolean) => void)[] = []
  private isWriting = false

  constructor(disk: VoterDisk, runtime: WriterRuntime) {
    this.disk = disk
    this.runtime = runtime
    this.memory = disk.found
  }

  get isUnwritten(): boolean {
    return this.memory !== this.disk.synced
  }

  remember(memory: VoterMemory): void {
    this.memory = memory
  }

  /**
   * Waits for any write in progress, persists the current voter state, and finally calls the `then`
   * callback.
   */
  whenPersisted(then: (isPersisted: boolean) => void): void {
    this.waiting.push(then)
    if (!this.isWriting) this.write()
  }

  private write(): void {
    const { memory, waiting } = this
    const { disk, runtime } = this
    this.waiting = []
    this.isWriting = true
    runtime.after(runtime.randomFraction() * MAX_STEP_MS, () => {
      disk.found = memory
      runtime.after(runtime.randomFraction() * MAX_STEP_MS, () => {
        disk.synced = memory
        this.isWriting = false
        for (const then of waiting) then(true)
        if (this.waiting.length > 0 && !this.isWriting) this.write()
      })
    })
  }
}
