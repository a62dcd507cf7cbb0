import fs, {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import t, { type Test } from 'tap'
import { NOTHING, readSnapshot, SnapshotFile } from '../../lib/cluster/joining/snapshot-file.js'
import {
  parseKey,
  KeyringFile,
  Keyring,
  newKey,
  readKeyring,
  writeKeyring,
} from '../../lib/network/encryption/index.js'
import { fileSeeds } from '../../lib/membership/discovery/file.js'
import { systemRuntime } from '../../lib/runtime/index.js'
import { onWindows, posix } from '../support/systems.js'

// A file that a member reports as persisted must survive a power failure, so both the file and its
// folder must be synced.

type Call = 'sync of a file' | 'sync of the folder' | 'rename'

/**
 * Runs `work` and records its fsync and rename calls in order. `fail` runs before each call. It can
 * throw to simulate an error, or return a promise to simulate a slow disk. If it returns 'skip', an
 * asynchronous fsync does not reach the disk.
 */
async function callsDuring(
  work: () => unknown,
  fail: (call: Call) => unknown = () => {},
): Promise<Call[]> {
  const calls: Call[] = []
  const note = (call: Call): unknown => {
    calls.push(call)
    return fail(call)
  }
  const noteSync = (fd: number): unknown => {
    return note(fs.fstatSync(fd).isDirectory() ? 'sync of the folder' : 'sync of a file')
  }
  const handle = await fs.promises.open('.')
  const handles = Object.getPrototypeOf(handle) as { sync(this: typeof handle): Promise<void> }
  await handle.close()
  const { fsyncSync, renameSync } = fs
  const { rename } = fs.promises
  const { sync } = handles
  Object.assign(fs, {
    fsyncSync: (fd: number) => (noteSync(fd), fsyncSync(fd)),
    renameSync: (from: string, to: string) => (note('rename'), renameSync(from, to)),
  })
  fs.promises.rename = async (from, to) => (await note('rename'), rename(from, to))
  handles.sync = async function () {
    if ((await noteSync(this.fd)) !== 'skip') await sync.call(this)
  }
  syncBuiltinESMExports()
  try {
    await work()
  } finally {
    Object.assign(fs, { fsyncSync, renameSync })
    Object.assign(fs.promises, { rename })
    Object.assign(handles, { sync })
    syncBuiltinESMExports()
  }
  return calls
}

const DURABLE: readonly Call[] = ['sync of a file', 'rename', 'sync of the folder']

function made(t: Test, writeMsMax?: number) {
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-files-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const faults: string[] = []
  let incarnation = 0
  const past = { incarnation: 0, genesis: 0, termMs: 0, endpoints: [], voters: new Map(), pins: {} }
  const parts = {
    runtime: systemRuntime,
    roster: { remember: () => ({ incarnation: ++incarnation, genesis: 7, endpoints: [] }) },
    rings: { latestTermMs: 0, voters: new Map() },
    notifier: { fault: (error: unknown) => void faults.push((error as Error).message) },
  }
  const path = pathTo(folder, 'snapshot')
  const snapshot = new SnapshotFile(parts, { path, cluster: 'gyre', past, writeMsMax })
  t.teardown(() => snapshot.giveUp())
  return { folder, path, faults, snapshot }
}

t.test(
  'snapshots and keyrings are written with fsync, rename and an fsync of the folder',
  posix,
  async (t) => {
    const { folder, snapshot } = made(t)
    t.same(
      await callsDuring(async () => t.ok(await snapshot.keep())),
      DURABLE,
      'a snapshot is written durably',
    )
    const keys = pathTo(folder, 'keys')
    t.same(
      await callsDuring(() => writeKeyring(keys, [parseKey(newKey())])),
      DURABLE,
      'a keyring is written durably',
    )
    t.same(readdirSync(folder).toSorted(), ['keys', 'snapshot'], 'no temporary file remains')
    for (const name of ['keys', 'snapshot']) {
      t.equal(
        statSync(pathTo(folder, name)).mode & 0o777,
        0o600,
        `only the owner may read the ${name}`,
      )
    }
  },
)

t.test('a file that is a symbolic link is replaced at its target', posix, async (t) => {
  const { folder, path, snapshot, faults } = made(t)
  const at = (name: string): string => pathTo(folder, name)
  mkdirSync(at('shared'))
  mkdirSync(at('releases/1'), { recursive: true })
  symlinkSync('releases/1', at('current'))
  symlinkSync('../../shared/snapshot', at('current/snapshot'))
  symlinkSync(at('current/snapshot'), path)
  for (const incarnation of [1, 2]) {
    t.ok(await snapshot.keep(), 'the first write creates the target, and the second replaces it')
    t.match(readSnapshot(at('shared/snapshot'), 'gyre', noFault(t)), { incarnation })
  }
  t.equal(readlinkSync(path), at('current/snapshot'), 'the link is unchanged')

  const key = parseKey(newKey())
  symlinkSync('shared/keys', at('keys'))
  writeKeyring(at('keys'), [key])
  renameSync(at('shared/keys'), at('shared/keys.new'))
  writeFileSync(at('shared/keys'), 'torn')
  t.same(readKeyring(at('keys'))?.keys, [key], 'the recovery copy is found next to the target')

  rmSync(path)
  symlinkSync(path, path)
  t.notOk(await snapshot.keep())
  t.match(faults, [/ELOOP/], 'a cycle of links is reported')
})

t.test('a rename is retried on Windows while the file is briefly locked', posix, async (t) => {
  const { folder, snapshot } = made(t)
  const keys = pathTo(folder, 'keys')
  const held = (times: number) => {
    let left = times
    return (call: Call): void => {
      if (call === 'rename' && left-- > 0) throw Object.assign(new Error('held'), { code: 'EPERM' })
    }
  }
  const next = parseKey(newKey())
  const keeps = async (): Promise<void> => void t.ok(await snapshot.keep())
  const writes = (): void => writeKeyring(keys, [next])
  for (const work of [keeps, writes]) {
    const calls = await onWindows(() => callsDuring(work, held(2)))
    t.equal(calls.filter((call) => call === 'rename').length, 3)
  }
  t.same(readKeyring(keys)?.keys, [next])
  const fails = { code: 'KEYRING_UNWRITABLE' }
  await t.rejects(
    onWindows(() => callsDuring(writes, held(99))),
    fails,
    'the retries are limited',
  )
  await t.rejects(
    callsDuring(writes, held(1)),
    fails,
    'the rename is not retried on other platforms',
  )
})

t.test(
  'an unsupported folder sync is ignored, but an I/O error fails the write',
  posix,
  async (t) => {
    const { folder, faults, snapshot } = made(t)
    const keys = pathTo(folder, 'keys')
    const answering = (code: string) => (call: Call) => {
      if (call === 'sync of the folder') throw Object.assign(new Error(code), { code })
    }
    for (const code of ['EPERM', 'EINVAL', 'EISDIR']) {
      const works = async (): Promise<void> => void t.ok(await snapshot.keep(), code)
      t.equal((await callsDuring(works, answering(code))).length, 3)
      const given = parseKey(newKey())
      await callsDuring(() => writeKeyring(keys, [given]), answering(code))
      t.match(readFileSync(keys, 'utf8'), given.bytes.toString('base64'))
    }
    t.same(faults, [])
    const fails = async (): Promise<void> =>
      void t.notOk(await snapshot.keep(), 'an I/O error fails the write')
    await callsDuring(fails, answering('EIO'))
    t.match(faults, [/cannot write .*snapshot: EIO/])
    const writes = (): void => writeKeyring(keys, [parseKey(newKey())])
    await t.rejects(callsDuring(writes, answering('EIO')), { code: 'KEYRING_UNWRITABLE' })
    t.ok(await snapshot.keep(), 'the next write succeeds')
  },
)

t.test(
  'a key change times out on a hanging disk, and takes effect only if it is persisted',
  posix,
  async (t) => {
    const { folder } = made(t)
    const path = pathTo(folder, 'keys')
    const [old, next, last] = [newKey(), newKey(), newKey()].map((key) => parseKey(key))
    const file = new KeyringFile(path, [old], 700)
    const keyring = new Keyring([old])
    keyring.persist = (keys) => file.persist(keys)
    let goesOn = (): void => {}
    const hangs = new Promise<void>((resolve) => void (goesOn = resolve))
    const work = async (): Promise<void> => {
      const changing = keyring.update((keys) => keys.install(next))
      await t.rejects(changing, { code: 'KEYRING_UNWRITABLE', message: /timed out after 700 ms/ })
      t.same(keyring.ids, [old.id])
      await t.rejects(
        keyring.update((keys) => keys.install(next)),
        { code: 'KEYRING_UNWRITABLE' },
      )
      goesOn()
      await keyring.update((keys) => keys.install(last))
      t.same(keyring.ids, [old.id, last.id])
    }
    // On a busy disk, a real fsync can exceed the time limit of the write that must succeed.
    await callsDuring(work, (call) => (call === 'rename' ? hangs : 'skip'))
    t.same(
      readKeyring(path)?.keys.map(({ id }) => id),
      [old.id, last.id],
      'the rejected key is not persisted',
    )
    t.same(
      await callsDuring(() => keyring.update((keys) => keys.install(last))),
      [],
      'an update that changes nothing is not written',
    )
  },
)

function noFault(t: Test): { readonly fault: (error: unknown) => void } {
  return { fault: (error) => void t.error(error) }
}

/**
 * Returns a hook for `callsDuring` that throws an error with `code` on the first call of the given
 * kind.
 */
function once(failing: Call, code: string): (call: Call) => void {
  let isDue = true
  return (call) => {
    if (call !== failing || !isDue) return
    isDue = false
    throw Object.assign(new Error(code), { code })
  }
}

t.test(
  'a snapshot write times out on a hanging disk and does not block shutdown',
  posix,
  async (t) => {
    const { path, faults, snapshot } = made(t, 20)
    let goesOn = (): void => {}
    let noteEnd = (): void => {}
    const hangs = new Promise<void>((resolve) => void (goesOn = resolve))
    const end = new Promise<void>((resolve) => void (noteEnd = resolve))
    let synced = 0
    const work = async (): Promise<void> => {
      t.notOk(await snapshot.keep(), 'a write that times out is reported as failed')
      t.match(faults, [/cannot write .*snapshot: timed out after 20 ms/])
      await snapshot.stop()
      t.notOk(existsSync(path))
      goesOn()
      await end
    }
    await callsDuring(work, (call) => {
      // Wait until the writes from both `keep()` and `stop()` have finished.
      if (call === 'sync of the folder' && ++synced === 2) noteEnd()
      return call === 'rename' ? hangs : undefined
    })
    t.notOk(await snapshot.keep(), 'nothing is written after the shutdown')
    t.equal(faults.length, 1, 'the fault is reported once')
  },
)

t.test(
  'a bind-mounted file, which cannot be renamed over, is overwritten in place',
  posix,
  async (t) => {
    const { folder, path, faults, snapshot } = made(t)
    const keys = pathTo(folder, 'keys')
    const given = parseKey(newKey())
    const contents = { snapshot: '', keys: `# ${'a long line '.repeat(20)}` }
    for (const [name, text] of Object.entries(contents)) {
      writeFileSync(pathTo(folder, name), text, { mode: 0o600 })
    }
    t.equal(readSnapshot(path, 'gyre', noFault(t)), NOTHING, 'an empty file is treated as new')
    const places = [path, keys].map((file) => statSync(file).ino)
    const safe = ['sync of a file', 'rename', 'sync of the folder', 'sync of a file']
    const keeps = async (): Promise<void> => void t.ok(await snapshot.keep())
    t.same(await callsDuring(keeps, once('rename', 'EBUSY')), safe)
    const writes = (): void => writeKeyring(keys, [given])
    t.same(await callsDuring(writes, once('rename', 'EBUSY')), safe)
    t.same(
      [path, keys].map((file) => statSync(file).ino),
      places,
    )
    t.equal(readSnapshot(path, 'gyre', noFault(t)).genesis, 7)
    t.equal(readKeyring(keys)?.keys[0].id, given.id)
    t.same(readdirSync(folder).toSorted(), ['keys', 'snapshot'])

    // Simulate a power failure during the in-place write, which leaves a torn file and a complete
    // ".new" copy.
    renameSync(path, `${path}.new`)
    writeFileSync(path, '{"version":1,"clus')
    t.equal(readSnapshot(path, 'gyre', noFault(t)).genesis, 7)
    rmSync(`${path}.new`)
    t.equal(
      readSnapshot(path, 'gyre', noFault(t)).genesis,
      7,
      'the recovery copy has replaced the damaged file',
    )
    t.same(faults, [])
  },
)

t.test(
  'a snapshot is overwritten in place on a full disk if the file does not need to grow',
  posix,
  async (t) => {
    const { path, faults, snapshot } = made(t)
    const keeps = async (): Promise<void> => void t.ok(await snapshot.keep())
    const fails = async (): Promise<void> => void t.notOk(await snapshot.keep())
    await callsDuring(fails, once('sync of a file', 'ENOSPC'))
    t.match(
      faults,
      [/cannot write .*snapshot: ENO/],
      'the write fails if the file does not exist yet',
    )
    await callsDuring(keeps)
    const { ino, size } = statSync(path)
    const before = readSnapshot(path, 'gyre', noFault(t))
    await callsDuring(keeps, once('sync of a file', 'EDQUOT'))
    t.equal(statSync(path).ino, ino)
    t.equal(statSync(path).size, size)
    t.ok(readSnapshot(path, 'gyre', noFault(t)).incarnation > before.incarnation)
    writeFileSync(path, '')
    await callsDuring(fails, once('sync of a file', 'ENOSPC'))
    t.equal(statSync(path).size, 0, 'a file that would have to grow is left unchanged')
  },
)

t.test('a seed file is watched through the real path of its folder', posix, async (t) => {
  const { folder: dir } = made(t)
  mkdirSync(pathTo(dir, 'long name'))
  symlinkSync('long name', pathTo(dir, 'LONGNA~1'))
  const { watch } = fs
  const watched: unknown[] = []
  fs.watch = ((folder: string, ...more: []) => {
    watched.push(folder)
    return watch(folder, ...more)
  }) as typeof watch
  syncBuiltinESMExports()
  fileSeeds(pathTo(dir, 'LONGNA~1/seeds')).watch?.(() => {})()
  fs.watch = watch
  syncBuiltinESMExports()
  t.same(watched, [realpathSync(pathTo(dir, 'long name'))], 'a short Windows name is resolved too')
})
