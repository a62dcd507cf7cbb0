import type { VoterMemory } from '../../../lib/rings/ownership/index.js'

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
