import { writeFileSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import t from 'tap'
import { replaceFile, replaceFileSync } from '../../lib/files/replace-file.js'
import { votingNode } from '../cluster/rings/voting-nodes.js'
import { call, TestDisk, withoutDisks } from '../support/test-disk.js'
import { until } from '../support/until.js'

// Tests how persisted files behave after a power failure, on a full disk, and when a single file is
// bind-mounted.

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
