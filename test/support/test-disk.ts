import { execFileSync } from 'node:child_process'
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import type { Test } from 'tap'

const DISK_BYTES = 8 << 20

export function call(command: string, ...args: string[]): void {
  execFileSync(command, args, { stdio: 'ignore' })
}

/**
 * An ext4 file system in an image file. The file system commits its journal only once a minute, so
 * the image contains only data that was explicitly synced.
 */
export class TestDisk {
  readonly at: string
  private readonly t: Test
  private readonly image: string

  constructor(t: Test, image?: string) {
    const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-disk-'))
    t.teardown(() => rmSync(folder, { recursive: true, force: true }))
    this.t = t
    this.image = pathTo(folder, 'image')
    this.at = pathTo(folder, 'disk')
    mkdirSync(this.at)
    if (image === undefined) {
      writeFileSync(this.image, '')
      truncateSync(this.image, DISK_BYTES)
      // A disk of ordinary size has blocks of 4 KiB, but the default for a small image is 1 KiB.
      call('mkfs.ext4', '-q', '-m', '0', '-b', '4096', this.image)
    } else copyFileSync(image, this.image)
    call('mount', '-o', 'loop,commit=60', this.image, this.at)
    t.teardown(() => call('umount', '-l', this.at))
  }

  /**
   * Mounts a copy of the image, which shows what would remain after a power failure at this moment.
   */
  afterPowerLoss(): TestDisk {
    return new TestDisk(this.t, this.image)
  }

  read(name: string): string {
    return readFileSync(pathTo(this.at, name), 'utf8')
  }

  fill(): void {
    for (const bytes of [65_536, 1_024, 1]) {
      try {
        for (;;) appendFileSync(pathTo(this.at, 'log'), Buffer.alloc(bytes))
      } catch {
        // The disk has no room for another chunk of this size, so continue with a smaller size.
      }
    }
  }
}

/** Returns the reason why disk images cannot be mounted on this machine, or false if they can. */
export function withoutDisks(): string | false {
  if (process.getuid?.() !== 0) return 'needs root, to mount disks'
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-disk-'))
  try {
    const image = pathTo(folder, 'image')
    writeFileSync(image, '')
    truncateSync(image, DISK_BYTES)
    call('mkfs.ext4', '-q', image)
    call('mount', '-o', 'loop', image, folder)
    call('umount', folder)
    return false
  } catch {
    return 'needs mkfs.ext4 and loop devices'
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
