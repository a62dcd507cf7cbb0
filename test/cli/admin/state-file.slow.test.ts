import { truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { isUnedited, readReplacement } from '../../../lib/cli/admin/state-file.js'
import type { EntityDetails } from '../../../lib/entities/index.js'

const ABSENT: EntityDetails = {
  type: 'carts',
  key: 'ann',
  owner: 'a',
  ownerVersion: 2,
  exists: false,
  stateBytes: 0,
  outbox: [],
  tasks: [],
  lastErrors: [],
}
const PLAIN = { ...ABSENT, version: 2, state: { name: 'Zoë \ufffd', id: 2 ** 60, tags: [null] } }
const ENCODED = { ...ABSENT, version: 2, encodedState: '[{"name":1},"Zoë"]' }
const json = JSON.stringify

t.test('the file of replace is read exactly, or is rejected with the cause', async (t) => {
  const file = join(t.testdir(), 'ann.json')
  const read = (content: string | Buffer, stored: EntityDetails = PLAIN, isEncoded = false) => {
    writeFileSync(file, content)
    return readReplacement(file, isEncoded, stored)
  }
  for (const stored of [PLAIN, ENCODED, { ...PLAIN, state: null, version: 1 }]) {
    const text = `\ufeff${json(stored, undefined, 2).replaceAll('\n', '\r\n')}`
    for (const saved of [
      text,
      Buffer.from(text, 'utf16le'),
      Buffer.from(text, 'utf16le').swap16(),
    ]) {
      t.ok(isUnedited(read(saved, stored), stored))
    }
  }
  t.ok(isUnedited(read(json(ENCODED), ENCODED, true), ENCODED))
  t.same(read('{"state":1,"version":1}', ABSENT), { state: { state: 1, version: 1 } })
  t.same(read('null', { ...PLAIN, state: null }), { state: null })
  t.same(read('{"name":"Ann"}', ENCODED), { state: { name: 'Ann' } })
  t.same(read('"b"\n', { ...ENCODED, encodedState: '"a"' }, true), { encodedState: '"b"' })
  for (const ending of ['', '\n', '\r\n']) {
    const encodedState = 'a\rb\n'
    t.same(read(encodedState + ending, { ...ENCODED, encodedState }, true), { encodedState })
  }

  for (const state of [{ state: 'open' }, { state: ['open'], version: 7 }]) {
    t.same(read(json(state)), { state }, 'a field named "state" can belong to a bare state')
  }

  const mistakes: readonly (readonly [RegExp, ...Parameters<typeof read>])[] = [
    [/line 1 contains invalid bytes/, Buffer.from('"Zoë"', 'latin1')],
    [/line 1 contains invalid bytes/, Buffer.from('Zoë!', 'latin1'), ENCODED, true],
    [/line 1 contains invalid bytes/, Buffer.from('\ufeff12', 'utf16le').subarray(0, 5)],
    [/only null/, 'null\n', ENCODED],
    [/only null/, 'null\n', PLAIN, true],
    [/has version 1 while/, 'text', { ...ENCODED, version: 1 }, true],
    [/has version 3 while/, '{}', { ...PLAIN, version: 3 }],
    [/only some fields/, json({ state: PLAIN.state })],
    [/only some fields/, json({ state: 'open' }), { ...PLAIN, state: 'closed' }],
    [/only some fields/, json({ state: 'open' }), { ...PLAIN, state: null }],
    [/only some fields/, json({ state: null })],
    [/at least 1/, json({ ...PLAIN, version: 0 })],
    [/only some fields/, json({ ...PLAIN, lastErrors: undefined })],
    [/text in quotes/, json(ENCODED.encodedState), ENCODED],
    [/text in quotes/, json(ENCODED.encodedState), ENCODED, true],
    [/--encoded is missing/, ENCODED.encodedState, ENCODED],
    [/describes carts\("bob"\), not/, json({ ...PLAIN, key: 'bob' })],
    [/exactly one of/, json(ABSENT)],
    [/exactly one of/, json({ ...PLAIN, ...ENCODED })],
    [/"version" to be an integer/, json({ ...PLAIN, version: undefined })],
    [/the same name twice/, '[{"a":1,"\\u0061":2}]'],
    [/would round an integer/, '9007199254740993'],
    [/a number is too large/, '1e999'],
    [/nested too deeply/, '['.repeat(1_001)],
    [/more values than fit/, `[${'{"a":0},'.repeat(200_000)}`],
  ]
  for (const [message, ...args] of mistakes) t.throws(() => read(...args), message)
  truncateSync(file, 2 ** 24 + 1)
  t.throws(() => readReplacement(file, false, PLAIN), /larger than 16777216 bytes/)
})
