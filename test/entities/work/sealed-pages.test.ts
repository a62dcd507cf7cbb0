import t from 'tap'
import { PageStore } from '../../../lib/entities/logs/page-store.js'
import { emptyRecord, rowOf } from '../../../lib/entities/records/entity-record.js'
import { verifySealedPage } from '../../../lib/entities/work/sealed-pages.js'

const SEALED = { name: 'log', id: 'id', number: 2, page: { first: 2, entries: ['1'] }, etag: 'a' }

function rowWithLog(id, from, to) {
  const log = {
    id,
    from,
    to,
    start: from,
    firstPageEnd: from + 1,
    tailStart: to,
    tail: [],
    deletions: [],
  }
  return rowOf({ ...emptyRecord(), state: '0', logs: { log } }, 'b')
}

/** Returns whether a member writes a missing page again after a rival owner has changed the record. */
async function rewrites(load): Promise<boolean> {
  let isWritten = false
  const commit = async (_key, _etag, row) => (isWritten = row !== undefined)
  const pages = new PageStore({
    table: () => ({ commit }),
    records: { load },
    run: (operation) => operation(),
    newEtag: () => 'c',
    written() {},
  })
  const request = async () => ({ retry: 'another member has changed the entity' })
  await verifySealedPage({ pages, request }, 'key', SEALED)
  return isWritten
}

t.test('a former owner does not restore a page that its rival has deleted', async (t) => {
  t.notOk(await rewrites(async () => rowWithLog('id', 3, 5)), 'the page is trimmed')
  t.notOk(await rewrites(async () => rowWithLog('other', 0, 5)), 'the log is replaced')
  t.notOk(await rewrites(async () => undefined), 'the entity is destroyed')
})

t.test('a former owner restores a page that may still be needed', async (t) => {
  t.ok(await rewrites(async () => rowWithLog('id', 2, 5)), 'the record names the page')
  t.ok(await rewrites(async () => rowWithLog('id', 0, 2)), 'the commit may still arrive')
  t.ok(await rewrites(() => Promise.reject(new Error('down'))), 'the record cannot be read')
})
