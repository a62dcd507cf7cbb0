import { existsSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Creates a temporary folder, in memory if possible. A member reports a fault if its snapshot takes
 * two seconds to write, and a disk is that slow while another test is installing packages.
 */
export function makeMemoryFolder(prefix: string): string {
  return mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), prefix))
}
