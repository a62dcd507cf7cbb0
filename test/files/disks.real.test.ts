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
import t, { type Test } from 'tap'
import { replaceFile, replaceFileSync } from '../../lib/files/replace-file.js'
import { votingNode } from '../cluster/rings/voting-nodes.js'
import { until } from '../support/until.js'

// Tests how persisted files behave after a power failure, on a full disk, and when a single file is
// bind-mounted.

const DISK_BYTES = 4 << 20

function call(command: string, ...args: string[]): void {
  execFileSync(command, args, { stdio: 'ignore' })
}

/**
 * An ext4 file system in an image file. The file system commits its journal only once a minute, so
 * the image contains only data that was explicitly synced.
 */
class TestDisk {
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
      call('mkfs.ext4', '-q', '-m', '0', this.image)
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
function withoutDisks(): string | false {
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

const skip = withoutDisks()

t.test('a replaced file survives a power failure', { skip }, async (t) => {
  const disk = new TestDisk(t)
  for (let i = 0; i < 3; i++) {
    await replaceFile(pathTo(disk.at, 'one'), `later ${i}`)
    replaceFileSync(pathTo(disk.at, 'other'), `at once ${i}`)
    const after = disk.afterPowerLoss()
    t.same([after.read('one'), after.read('other')], [`later ${i}`, `at once ${i}`])
  }
})

t.test('a bind-mounted file can be replaced', { skip }, async (t) => {
  const disk = new TestDisk(t)
  const [file, mounted] = ['file', 'mounted'].map((name) => pathTo(disk.at, name))
  for (const path of [file, mounted]) writeFileSync(path, 'a text that is longer', { flush: true })
  call('mount', '--bind', file, mounted)
  t.teardown(() => call('umount', mounted))
  await replaceFile(mounted, 'a text')
  t.equal(disk.afterPowerLoss().read('file').trimEnd(), 'a text')
})

t.test('voter state survives a power failure, even on a full disk', { skip }, async (t) => {
  const ids = ['a', 'b', 'c', 'd']
  const disks = ids.map(() => new TestDisk(t))
  const first = await votingNode(t, 'a', ['a', 'b', 'c'], { dir: disks[0].at })
  const others = await Promise.all(
    [1, 2, 3].map((i) => {
      return votingNode(t, ids[i], ['a', 'b', 'c'], { dir: disks[i].at, seed: first })
    }),
  )
  const all = [first, ...others]
  await Promise.all(all.map(({ ring }) => ring.settled()))
  await others[2].ring.changeVoters(['a', 'b', 'd'])
  const votersOn = (disk: TestDisk, id: string): string[] => {
    return JSON.parse(disk.read(`${id}.json`)).voters.jobs.voters.ids
  }
  const known = ids.filter((id, i) => String(votersOn(disks[i].afterPowerLoss(), id)) === 'a,b,d')
  t.ok(known.length >= 2, `a quorum of the voters is persisted: ${known}`)

  const ceilingOn = (disk: TestDisk): bigint => {
    return BigInt(JSON.parse(disk.read('a.json')).voters.jobs.ceiling)
  }
  const before = ceilingOn(disks[0])
  const faults: unknown[] = []
  for (const { cluster } of all) cluster.on('fault', (error) => faults.push(error))
  for (const disk of disks) disk.fill()
  await others[1].cluster.close()
  const left = [first, others[0], others[2]]
  await until(() => left.reduce((sum, { ring }) => sum + ring.owned.length, 0) === 16)
  t.same(faults, [])
  t.ok(ceilingOn(disks[0].afterPowerLoss()) > before, 'the highest promised term is persisted')
})
