import fs, {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import t, { type Test } from 'tap'
import { joinCluster, newKey } from '../../../lib/index.js'
import { readKeyring } from '../../../lib/network/encryption/index.js'
import { simulate } from '../../../sim/index.js'
import { onWindows, posix } from '../../support/systems.js'

// These tests cover the keyring file, in which a member persists its encryption keys.

function folder(t: Test): string {
  const made = mkdtempSync(pathTo(tmpdir(), 'gyre-keyring-'))
  t.teardown(() => rmSync(made, { recursive: true, force: true }))
  return made
}

t.test(
  'a restarted member uses the keys from rotations since its first start',
  posix,
  async (t) => {
    const made = folder(t)
    const keys = newKey()
    const keyring = (index: number): string => pathTo(made, `keys-${index}`)
    await simulate({ nodes: 3 }, async (world) => {
      const clusters = []
      for (let i = 0; i < 3; i++) clusters.push(await world.join(i, { keys, keyring: keyring(i) }))
      t.equal(statSync(keyring(0)).mode & 0o777, 0o600)
      t.ok(readFileSync(keyring(0), 'utf8').endsWith(`\n${keys}\n`))
      for (const by of [0, 2]) await clusters[by].keys?.rotate(newKey())
      const { used } = clusters[0].keys!
      t.notOk(
        readFileSync(keyring(1), 'utf8').includes(keys),
        'the first key has been removed from the keyring',
      )
      world.kill(1)
      // The member restarts with its original `keys` option, which the keyring file overrides.
      const again = await world.join(1, { keys, keyring: keyring(1), minMembers: 3 })
      t.same(again.keys?.ids, [used])
      world.kill(2)
      t.equal((await world.join(2, { keyring: keyring(2), minMembers: 3 })).keys?.used, used)
    })
  },
)

t.test(
  'a rotation names the member that cannot persist the key, and succeeds when retried',
  async (t) => {
    const made = folder(t)
    const keys = newKey()
    await simulate({ nodes: 3 }, async (world) => {
      const clusters = []
      for (let i = 0; i < 3; i++) {
        mkdirSync(pathTo(made, `${i}`))
        clusters.push(await world.join(i, { keys, keyring: pathTo(made, `${i}`, 'keys') }))
      }
      const { used } = clusters[0].keys!
      rmSync(pathTo(made, '1'), { recursive: true })
      const next = newKey()
      await t.rejects(clusters[0].keys!.rotate(next), {
        code: 'KEYS_INCOMPLETE',
        message:
          /could not complete the "install" step for key .* on node-1 \(cannot write .*1\/keys: ENOENT, no such file or directory\)/,
      })
      for (const one of clusters) t.equal(one.keys?.used, used)
      await t.rejects(clusters[1].keys!.rotate(next), { code: 'KEYRING_UNWRITABLE' })
      mkdirSync(pathTo(made, '1'))
      await clusters[1].keys!.rotate(next)
      for (const { keys: now } of clusters) t.same(now?.ids, [now?.used])
      t.not(clusters[0].keys?.used, used)
    })
  },
)

t.test(
  'a keyring file with unsafe permissions or invalid content is rejected at startup',
  posix,
  async (t) => {
    const made = folder(t)
    const keyring = pathTo(made, 'keys')
    const refused = (message: RegExp, options = {}): Promise<unknown> => {
      return t.rejects(joinCluster({ keyring, ...options }), { code: 'BAD_OPTION', message })
    }
    await refused(/keys does not exist yet, so you must provide the initial encryption keys/)
    writeFileSync(keyring, newKey(), { mode: 0o644 })
    await onWindows(() =>
      t.equal(readKeyring(keyring)?.keys.length, 1, 'file modes are not checked on Windows'),
    )
    await refused(/keys is readable by other users \(mode 644\); run: chmod 600/, {
      keys: newKey(),
    })
    chmodSync(keyring, 0o600)
    writeFileSync(keyring, '# nothing\n')
    await refused(/keys contains no keys/)
    writeFileSync(keyring, 'abc\n')
    await refused(/expected 32 bytes in base64/)
    await refused(/cannot read .*: EISDIR|is readable by other users/, { keyring: made })
    await refused(/expected a path, got 7/, { keyring: 7 })
    const nowhere = pathTo(made, 'none', 'keys')
    await t.rejects(joinCluster({ keys: newKey(), keyring: nowhere }), {
      code: 'KEYRING_UNWRITABLE',
    })
  },
)

t.test(
  'a keyring file that a volume mount made group-accessible is reset to mode 600',
  posix,
  async (t) => {
    const keyring = pathTo(folder(t), 'keys')
    const keys = newKey()
    await simulate({ nodes: 1 }, async (world) => {
      await world.join(0, { keys, keyring })
      world.kill(0)
      chmodSync(keyring, 0o660)
      t.equal((await world.join(0, { keyring })).keys?.ids.length, 1)
      t.equal(statSync(keyring).mode & 0o777, 0o600)
    })
  },
)

t.test(
  'permissions stay unchanged if the keyring is a folder or belongs to another user',
  posix,
  async (t) => {
    const made = folder(t)
    const keyring = pathTo(made, 'keys')
    writeFileSync(keyring, newKey(), { mode: 0o640 })
    chmodSync(made, 0o750)
    const options = { code: 'BAD_OPTION', message: /is readable by other users .* chmod 600/ }
    await t.rejects(joinCluster({ keyring: made }), options)
    t.equal(statSync(made).mode & 0o777, 0o750)
    const { chmodSync: real } = fs
    t.teardown(() => {
      fs.chmodSync = real
      syncBuiltinESMExports()
    })
    fs.chmodSync = () => {
      throw Object.assign(new Error('EPERM'), { code: 'EPERM' })
    }
    syncBuiltinESMExports()
    await t.rejects(joinCluster({ keyring }), options)
  },
)

t.test('an empty keyring file is treated as new and is filled from the keys option', async (t) => {
  const keyring = pathTo(folder(t), 'keys')
  writeFileSync(keyring, '', { mode: 0o600 })
  const keys = newKey()
  await simulate({ nodes: 1 }, async (world) => {
    t.equal((await world.join(0, { keys, keyring })).keys?.ids.length, 1)
    t.ok(readFileSync(keyring, 'utf8').includes(keys))
  })
})

t.test('a keyring outranks the keys option only after its keys have changed', async (t) => {
  const keyring = pathTo(folder(t), 'keys')
  const [right, wrong, next] = [newKey(), newKey(), newKey()]
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const first = await world.join(0, { keys: right })
    const start = (keys) => (world.start(1, 'kept'), world.join(1, { keys, keyring }))
    const error = await start(wrong).catch((refusal) => refusal)
    t.same([error.code, error.message.includes('keyring')], ['JOIN_REFUSED', false])
    t.equal((await start(right)).keys.used, first.keys.used, 'the corrected key is used')
    t.equal((await start(undefined)).keys.used, first.keys.used, 'and is stored')
    const { ino } = statSync(keyring)
    await start(right)
    t.equal(statSync(keyring).ino, ino, 'an unchanged key is not written again')

    writeFileSync(keyring, readFileSync(keyring, 'utf8').replace(right, next))
    await t.rejects(start(right), { code: 'JOIN_REFUSED', message: `so delete ${keyring} if` })
    rmSync(keyring)
    await t.resolves(start(right), 'the advice works')
  })
})

t.test(
  'a keyring that root rewrites keeps its owner',
  { skip: process.geteuid?.() !== 0 },
  async (t) => {
    const keyring = pathTo(folder(t), 'keys')
    writeFileSync(keyring, '', { mode: 0o600 })
    fs.chownSync(keyring, 65_534, 65_534)
    const cluster = await joinCluster({ keys: newKey(), keyring })
    t.teardown(() => cluster.close())
    t.match(statSync(keyring), { uid: 65_534, gid: 65_534 })
    await cluster.keys.install(newKey())
    t.match(statSync(keyring), { uid: 65_534, gid: 65_534 })
  },
)
