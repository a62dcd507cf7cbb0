import { readFileSync } from 'node:fs'
import t from 'tap'
import {
  BackupEncoder,
  type SavedEntity,
  decodeBackup,
} from '../../../lib/entities/backups/backup-format.js'
import { normalizeRecord } from '../../../lib/entities/records/record-normalizer.js'

const FIXTURE = readFileSync('test/fixtures/entity-backup-1.jsonl', 'utf8').replaceAll('\r', '')
const LINES = FIXTURE.trimEnd().split('\n')
const HEADER = { type: 'carts', stateVersion: 1 }
const ENTITIES: readonly SavedEntity[] = [
  {
    key: 'ann',
    data: '{"format":1,"version":1,"receipts":[],"state":{"items":["tea"]}}',
    wakeAt: undefined,
  },
  {
    key: 'zoë\n🛒',
    data: '{"format":1,"version":1,"receipts":[],"alarm":{"at":1000},"state":{"items":["\u2028"]}}',
    wakeAt: 1_000,
  },
]

async function decode(content: string | Buffer, chunkBytes = 7) {
  const bytes = Buffer.from(content)
  const entities: SavedEntity[] = []
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
  }
  const add = (one: SavedEntity): void => void entities.push(one)
  const { type, stateVersion } = await decodeBackup('the file', chunks(), normalizeRecord, add)
  return { header: { type, stateVersion }, entities }
}

t.test('the encoder writes exactly the stored fixture of version 1', (t) => {
  const encoder = new BackupEncoder()
  const header = encoder.header({
    ...HEADER,
    cluster: 'shop',
    exportedAt: '2026-01-01T00:00:00.000Z',
  })
  t.equal(
    [header, ...ENTITIES.map((one) => encoder.entity(one)), encoder.trailer()].join(''),
    FIXTURE,
  )
  const encode = (data: string): string => new BackupEncoder().entity({ key: 'a', data })
  t.throws(() => encode(''), /"a" is invalid/)
  t.end()
})

t.test('the fixture opens with a byte order mark, with CRLF and in UTF-16', async (t) => {
  const windows = `\ufeff${FIXTURE.replaceAll('\n', '\r\n')}\r\n`
  for (const content of [FIXTURE, FIXTURE.trimEnd(), windows, Buffer.from(windows, 'utf16le')]) {
    t.same(await decode(content), { header: HEADER, entities: ENTITIES })
  }
})

t.test('a file that is cut off at any byte is rejected', async (t) => {
  const bytes = Buffer.from(FIXTURE.trimEnd())
  const outcomes = new Set<string>()
  for (let length = 0; length < bytes.length; length++) {
    outcomes.add(await decode(bytes.subarray(0, length), 1_024).then(String, ({ code }) => code))
  }
  t.same([...outcomes], ['BACKUP_INVALID'])
})

t.test('a foreign or damaged file is rejected with the reason', async (t) => {
  const [header, first, second, trailer] = LINES
  const invalidUtf8 = Buffer.from(FIXTURE.replace(/,"sha256":"\w+"/, ''))
  invalidUtf8[invalidUtf8.indexOf('tea')] = 0xc3
  const long = JSON.stringify({ key: 'a', other: 'x'.repeat(2 ** 23) })
  const cases: readonly (readonly [string | Buffer, RegExp])[] = [
    ['\n', /it is empty/],
    ['id,name\n1,ann\n', /not written by 'gyre entities export'/],
    ['null', /not written by/],
    [Buffer.of(0x1f, 0x8b, 8, 0), /not written by/],
    [header.replace('"version":1', '"version":3'), /format version 3, but this release/],
    [header.replace('"carts"', '7'), /first line is damaged/],
    [`${header}\n${first}\n`, /truncated after 1 entities/],
    [[header, first, trailer].join('\n'), /contains 1 entities, but its last line counts 2/],
    [FIXTURE.replace('tea', 'tee'), /changed since the export/],
    [FIXTURE + FIXTURE, /line 5 follows the end/],
    [invalidUtf8, /line 2 is damaged/],
    [`${header}\n${second.replace('"wakeAt":1000', '"wakeAt":-1')}`, /line 2 is damaged/],
    [`${header}\n${first.replace('ann', 'a'.repeat(1_025))}`, /line 2 is damaged/],
    [`${header}\n${first.replace('ann', '\\u0000')}`, /line 2 is damaged/],
  ]
  for (const [content, message] of cases) {
    await t.rejects(decode(content), { code: 'BACKUP_INVALID', message }, String(message))
  }
  for (const chunkBytes of [2 ** 23, 2 ** 24]) {
    await t.rejects(
      decode(`${header}\n${long}\n`, chunkBytes),
      /line 2 is damaged/,
      'an overlong line is rejected',
    )
  }
  const edited = [header, second, '{"end":true,"count":1}'].join('\n')
  t.same((await decode(edited)).entities, [ENTITIES[1]], 'an edited file needs no checksum')
})
