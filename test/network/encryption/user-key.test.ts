import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { parseKey } from '../../../lib/network/encryption/index.js'
import { findUserKey, openUserKey } from '../../../lib/network/encryption/user-key.js'

// user-key.real.test.ts tests the members that use this key.

/** Selects a key file in a new folder, until the test has finished. */
function selectFile(t: Test, name: string): string {
  const before = process.env.GYRE_USER_KEY_FILE
  t.teardown(() => void (process.env.GYRE_USER_KEY_FILE = before))
  return (process.env.GYRE_USER_KEY_FILE = join(t.testdir(), name))
}

t.test('a client finds the key that a member has created, but creates none', async (t) => {
  selectFile(t, 'key')
  t.same([findUserKey(), findUserKey()], [[], []])
  const [{ id }] = openUserKey()
  t.equal(openUserKey()[0].id, id)
  t.equal(parseKey(findUserKey()[0]).id, id)
})

t.test('a file that cannot be created is reported with the cause', async (t) => {
  selectFile(t, 'missing/key')
  t.throws(openUserKey, { code: 'BAD_OPTION', message: /missing.key.*ENOENT/ })
})

t.test('a file that is empty or that other users can read is rejected', async (t) => {
  const path = selectFile(t, 'key')
  writeFileSync(path, '', { mode: 0o600 })
  t.throws(openUserKey, { message: /it contains no key/ })
  if (process.platform === 'win32') return
  chmodSync(path, 0o640)
  t.throws(openUserKey, { message: /its mode is 640 instead of 600/ })
})
