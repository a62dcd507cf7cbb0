import { lstatSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import type { SavedEntity } from '../../../lib/entities/backups/backup-format.js'
import {
  type BackupEndpoint,
  exportToFile,
  importFromFiles,
} from '../../../lib/entities/backups/index.js'
import { normalizeRecord } from '../../../lib/entities/records/record-normalizer.js'
import { posix } from '../../support/systems.js'

const FIXTURE = readFileSync('test/fixtures/entity-backup-1.jsonl', 'utf8').replaceAll('\r', '')
const LINES = FIXTURE.trimEnd().split('\n')
const [HEADER, FIRST, SECOND] = LINES.map((line) => JSON.parse(line))
const END = { end: true, count: 2 }
/** What an import of the fixture writes. The second entity is written again to start its alarm. */
const WRITES = [{ ...FIRST, wakeAt: undefined }, SECOND, SECOND]
const folder = t.testdir()

function endpoint(writes: SavedEntity[] = []): BackupEndpoint {
  return {
    describe: async () => ({ cluster: 'shop', stateVersion: 1 }),
    read: async () => ({ entities: [FIRST, SECOND] }),
    write: async ({ entities }) => ({ stored: writes.push(...entities) }),
    pages: async () => ({}),
  }
}

/** Imports a file. Resolves with the entities that were written, and with the error if there is one. */
async function importFile(content: string | Buffer): Promise<[SavedEntity[], string?]> {
  const [path, writes] = [join(folder, 'import.jsonl'), [] as SavedEntity[]]
  writeFileSync(path, content)
  return importFromFiles(normalizeRecord, () => endpoint(writes), [path], {}).then(
    () => [writes],
    ({ code, message }) => [writes, `${code} ${message}`],
  )
}

const fileOf = (...lines: unknown[]): string => {
  return lines.map((line) => (typeof line === 'string' ? line : JSON.stringify(line))).join('\n')
}

/** Reverses the order of the members, and indents them. */
const reformat = (text: string): string => {
  const members = Object.entries(JSON.parse(text)).toReversed()
  return JSON.stringify(Object.fromEntries(members), undefined, 2)
}

t.test('a reformatted file is imported, and its checksum still holds', async (t) => {
  const indented = LINES.map(reformat).join('\n\n')
  const escaped = FIXTURE.replace('ë', '\\u00eb').replace('"ann",', '"ann", "wakeAt": null, ')
  for (const content of [indented, escaped, Buffer.from(`\ufeff${FIXTURE}`, 'utf16le').swap16()]) {
    t.strictSame(await importFile(content), [WRITES])
  }
  t.match(await importFile(indented.replace('tea', 'tee')), [
    { length: 0 },
    /changed since the export/,
  ])
})

t.test(
  'edited records are stored in canonical form, with the wake time that they need',
  async (t) => {
    const first = { ...FIRST, data: reformat(FIRST.data), wakeAt: 5 }
    const second = { key: SECOND.key, data: reformat(SECOND.data) }
    t.strictSame(await importFile(fileOf(HEADER, first, second, END)), [WRITES])
  },
)

t.test('an invalid line is named, and nothing is written', async (t) => {
  const withData = (data: unknown): object => ({ ...SECOND, data })
  const cases: readonly (readonly [unknown, RegExp])[] = [
    [withData(SECOND.data.replace(/}$/, ',}')), /line 4 has an invalid record: .*not valid JSON/],
    [withData('{"items":["tea"]}'), /line 4 has an invalid record: .*"format" is missing/],
    [withData('{"format":3}'), /line 4 has an invalid record: the record has format 3/],
    [withData(FIRST.data.replace('tea', 'x'.repeat(2 ** 20))), /line 4 .*limit is 1048576/],
    [withData(FIRST.data.replace('"version":1', '"version":3')), /line 4 has version 3, but/],
    [withData(JSON.parse(SECOND.data)), /line 4 is damaged: .*"data" a string/],
    [LINES[2].slice(0, 20), /line 4 is damaged: it is incomplete/],
    [`${LINES[2]},`, /line 4 is damaged: it is not one JSON object/],
    ['[]', /line 4 is damaged: it is not one JSON object/],
    [`{"a":${'['.repeat(4_000_000)}`, /line 4 is damaged: it contains more than 1000 arrays/],
    [`{\n${`"a":"${'x'.repeat(2 ** 20)}",\n`.repeat(8)}`, /line 4 is damaged: it is longer than/],
  ]
  for (const [line, message] of cases) {
    const [writes, error] = await importFile(fileOf(HEADER, FIRST, '', line, END))
    t.same([writes, error?.split(' ')[0]], [[], 'BACKUP_INVALID'])
    t.match(error, message)
  }
  const [, error] = await importFile(Buffer.from(FIXTURE, 'latin1'))
  t.match(error, /line 3 is damaged: .*save the file as UTF-8/)
})

t.test('an export follows links, and replaces only a regular file', posix, async (t) => {
  const at = (name: string): string => join(folder, name)
  const exportTo = (path: string, overwrite = true): Promise<unknown> => {
    return exportToFile(endpoint(), 'carts', path, { overwrite })
  }
  symlinkSync('target', at('relative'))
  symlinkSync(at('relative'), at('absolute'))
  await exportTo(at('absolute'), false)
  writeFileSync(at('target'), 'the old backup', { flag: 'r+' })
  await t.rejects(exportTo(at('absolute'), false), /already exists/)
  await exportTo(at('absolute'))
  t.ok(['absolute', 'relative'].every((name) => lstatSync(at(name)).isSymbolicLink()))
  t.strictSame(await importFile(readFileSync(at('target'))), [WRITES])
  await t.rejects(exportTo(folder), { code: 'BAD_OPTION', message: /not a regular file/ })
  symlinkSync('cycle', at('cycle'))
  await t.rejects(exportTo(at('cycle')), { code: 'BAD_OPTION', message: /cannot write .*ELOOP/ })
})
