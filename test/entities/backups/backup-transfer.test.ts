import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { GyreError } from '../../../lib/base/error.js'
import { exportToFile, importFromFiles } from '../../../lib/entities/backups/index.js'
import { normalizeRecord } from '../../../lib/entities/internal.js'

// Tests the files of exports and imports against an endpoint that is a plain object.

const page = (number: number) => {
  return { key: 'a', log: 'lines', first: number, entries: ['1'] }
}

/** An entity whose log has the pages from `from` to 1. */
function entityFrom(from: number) {
  const lines = {
    id: 'x',
    from,
    to: 2,
    start: from,
    firstPageEnd: from + 1,
    tailStart: 2,
    tail: [],
    deletions: [],
  }
  const record = { format: 2, version: 1, receipts: [], logs: { lines }, state: 0 }
  return { key: 'a', data: JSON.stringify(record) }
}

function endpointWith(overrides: object): any {
  return {
    describe: async () => ({ cluster: 'shop', stateVersion: 1 }),
    read: async () => ({ entities: [entityFrom(0)], continuity: 'continued' }),
    ...overrides,
  }
}

t.test('a log that is trimmed during an export is exported again, and imported', async (t) => {
  const file = join(t.testdir(), 'logs.jsonl')
  const source = endpointWith({
    async pages({ action, range }: any) {
      if (action === 'reload') return { entity: entityFrom(1) }
      return { pages: range.from === 0 ? [] : [page(1)] }
    },
  })
  t.same(await exportToFile(source, 'logs', file, {}), { exported: 1 })
  await t.rejects(exportToFile(source, 'logs', file, {}), { message: /already exists/ })

  const written: unknown[] = []
  const target = endpointWith({
    async pages({ action, key, data, pages }: any) {
      if (action === 'write') written.push(...pages)
      return { entity: action === 'reserve' ? { key, data } : undefined }
    },
    write: async ({ entities }: any) => ({ stored: entities.length }),
  })
  const importing = (path: string) => importFromFiles(normalizeRecord, () => target, [path], {})
  t.same(await importing(file), [{ type: 'logs', imported: 1, skipped: 0 }])
  t.match(written, [page(1)])
  await t.rejects(importing(`${file}.missing`), { code: 'BAD_OPTION', message: /cannot read/ })
  target.write = () => Promise.reject(new Error('the store is down'))
  await t.rejects(importing(file), { code: 'BACKUP_FAILED', message: /must be run again/ })
})

t.test('an export that cannot read a page or a slot leaves no file', async (t) => {
  const folder = t.testdir()
  const file = join(folder, 'logs.jsonl')
  const lostPage = endpointWith({ pages: async () => ({ entity: entityFrom(0) }) })
  await t.rejects(exportToFile(lostPage, 'logs', file, {}), { message: /page 0 .* is missing/ })
  let requests = 0
  const read = () => Promise.reject(new GyreError('UNOWNED', `request ${++requests}`))
  const failure = { code: 'BACKUP_FAILED', message: /request 3$/ }
  await t.rejects(exportToFile(endpointWith({ read }), 'logs', file, {}), failure)
  t.same([existsSync(file), readdirSync(folder)], [false, []])
  const nowhere = join(folder, 'missing/logs.jsonl')
  await t.rejects(exportToFile(lostPage, 'logs', nowhere, {}), { message: /cannot write/ })
})

t.test('an export reports repeated keys', async (t) => {
  const folder = t.testdir()
  const exportAfter = (continuity?: string) => {
    const pages = [{ continuity, cursor: 'next' }, { continuity: 'continued' }]
    const source = endpointWith({ read: async () => ({ entities: [], ...pages.shift() }) })
    return exportToFile(source, 'logs', join(folder, `${continuity}.jsonl`), {})
  }
  t.strictSame(await exportAfter('restarted'), { exported: 0, hasRepeatedKeys: true })
})
