import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { backupServiceOf } from '../../../lib/entities/backups/index.js'
import { EntityLog, exportEntities, importEntities } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import { until } from '../../support/until.js'
import { NoteStore, numbers, openNotes, run } from './notebooks.js'

/** Starts a member with its own store. */
async function start(t: Test) {
  const [cluster, store] = [await joinCluster({ bind: '127.0.0.1:0' }), new NoteStore()]
  t.teardown(() => cluster.close())
  const notes = openNotes(cluster, { store })
  const isIdle = (): boolean => [...store.rows('notes').values()].every((row) => row.wakeAt !== 0)
  return { cluster, store, notes, settled: () => until(isIdle) }
}

const linesOf = (file: string): any[] => {
  return readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
}

t.jobs = 8

t.test('an export contains the logs, and has version 2 only if there are any', async (t) => {
  const file = join(t.testdir(), 'notes.jsonl')
  const [source, target] = [await start(t), await start(t)]
  await run(source.notes, 'plain', (one) => (one.state.title = 'plain'))
  await exportEntities(source.cluster, 'notes', file)
  t.equal(linesOf(file)[0].version, 1)
  const before = source.store.rows('notes').get('plain')
  const service = backupServiceOf(source.cluster, 'notes')
  await service.write({ entities: [{ key: 'plain', data: before!.data }], mode: 'wake' })
  t.equal(source.store.rows('notes').get('plain'), before, 'an entity without work is not woken')

  for (const from of [0, 200]) await source.notes.get('long').fill(from, from + 200)
  await run(source.notes, 'long', (one) => {
    one.trim(4)
    new EntityLog(one, 'second').append('x'.repeat(9_000))
    new EntityLog(one, 'third').append('short')
  })
  await source.notes.get('short').fill(0, 2)
  await source.notes.get('short').remind(Date.UTC(2200, 0))
  await source.settled()
  t.same(await exportEntities(source.cluster, 'notes', file, { overwrite: true }), { exported: 3 })
  t.equal(linesOf(file)[0].version, 2)
  await t.rejects(backupServiceOf(source.cluster, 'notes').read({}), /with a newer release/)

  for (const attempt of ['the first import', 'a repeated import']) {
    t.match(await importEntities(target.cluster, file), [{ imported: 3, skipped: 0 }], attempt)
    t.same(target.store.pageNumbers, source.store.pageNumbers)
  }
  t.equal(target.store.rows('notes').get('short')?.wakeAt, Date.UTC(2200, 0))
  t.same(await target.notes.get('long').labels(), numbers(4, 400))
  t.same((await target.notes.inspect('long')).logs, (await source.notes.inspect('long')).logs)
  await target.notes.get('long').fill(400, 401)
  t.match(await importEntities(target.cluster, file), [{ imported: 2, skipped: 1 }])
  t.same(target.store.pageNumbers, source.store.pageNumbers, 'a skipped entity gets no pages')
})

t.test('an overwriting import deletes the pages of the logs that it replaces', async (t) => {
  const file = join(t.testdir(), 'notes.jsonl')
  const { cluster, store, notes, settled } = await start(t)
  const keys = ['long', 'short', 'plain', 'damaged', 'damaged-long']
  for (const key of ['long', 'damaged-long']) await notes.get(key).fill(0, 6)
  await notes.get('short').fill(0, 2)
  for (const key of ['plain', 'damaged']) await run(notes, key, (one) => (one.state.title = key))
  await settled()
  await exportEntities(cluster, 'notes', file)
  for (const key of keys) await notes.get(key).fill(100, 112)
  await settled()
  for (const key of keys.slice(3)) store.edit(key, (record) => (record.receipts = 'none'))
  t.match(await importEntities(cluster, file, { overwrite: true }), [{ imported: 5 }])
  await settled()
  t.same(store.pageNumbers, [0, 0, 1, 1])
  await notes.get('short').fill(2, 6)
  const labels = await Promise.all(keys.map((key) => notes.get(key).labels()))
  t.same(labels, [numbers(0, 6), numbers(0, 6), [], [], numbers(0, 6)])
})

t.test(
  'the pages of an import that has failed are deleted when their reservation ends',
  async (t) => {
    const file = join(t.testdir(), 'notes.jsonl')
    const [source, { cluster, store, notes }] = [await start(t), await start(t)]
    await source.notes.get('a').fill(0, 9)
    await source.settled()
    await exportEntities(source.cluster, 'notes', file)
    let writes = 0
    store.beforePage = () => ++writes === 3 && Promise.reject(new Error('disk full'))
    await t.rejects(importEntities(cluster, file), /must be run again.*disk full/)
    t.same(store.pageNumbers, [0, 1])
    t.same(await notes.get('a').labels(), [], 'no part of the log is visible')
    t.ok(store.rows('notes').get('a')!.wakeAt! > Date.now() + 86_000_000)
    store.edit('a', ({ logs }) => (logs.lines.deletions[0].at = 1))
    await notes.get('a').labels()
    await until(() => store.pages.size === 0)

    const service = backupServiceOf(cluster, 'notes')
    const { data } = linesOf(file)[1]
    const write = service.write({ entities: [{ key: 'b', data }], mode: 'create' })
    await t.rejects(write, /the pages of the log "lines" were not imported/)
    const range = { log: 'lines', id: 'a/b', from: 0, to: 1 }
    await t.rejects(service.pages({ action: 'read', key: 'b', range }), /expected the id of a log/)
    await t.rejects(service.pages({ action: 'write', key: 'b', range, pages: [] }), /their entries/)
  },
)

t.test('an export retries an entity that is trimmed, and fails if a page is missing', async (t) => {
  const file = join(t.testdir(), 'notes.jsonl')
  const { cluster, store, notes, settled } = await start(t)
  const exportNow = () => exportEntities(cluster, 'notes', file, { overwrite: true })
  /** Runs `disturb` before the export's next load of a page, which waits for the deletions. */
  const during = (disturb: () => Promise<unknown>, times = 1): void => {
    store.beforePage = async () => {
      store.beforePage = () => {}
      await disturb()
      await settled()
      if (times > 1) during(disturb, times - 1)
    }
  }
  await notes.get('a').fill(0, 60)
  await settled()
  during(() => notes.get('a').trim(7))
  t.same(await exportNow(), { exported: 1 })
  const target = await start(t)
  await importEntities(target.cluster, file, { signal: new AbortController().signal })
  t.same(await target.notes.get('a').labels(), numbers(7, 60))

  let trimmedTo = 7
  during(() => notes.get('a').trim((trimmedTo += 3)), 10)
  await t.rejects(exportNow(), /the logs of "a" are trimmed faster than they can be read/)
  store.pages.delete(store.keyOfPage(15))
  await t.rejects(exportNow(), /page 15 of the log "lines" of "a" is missing or damaged/)
  during(async () => store.rows('notes').delete('a'))
  t.same(await exportNow(), { exported: 0 })
  t.same(await importEntities(target.cluster, file), [{ type: 'notes', imported: 0, skipped: 0 }])

  for (const data of ['{', '{"format":2,"logs":7}'])
    store.rows('notes').set(data, { etag: 'e', data })
  t.same(await exportNow(), { exported: 2 }, 'damaged records are copied')
})

t.test('an import rejects a file whose pages do not fit their record', async (t) => {
  const folder = t.testdir()
  const [file, edited] = [join(folder, 'notes.jsonl'), join(folder, 'edited.jsonl')]
  const [source, target] = [await start(t), await start(t)]
  await source.notes.get('a').fill(0, 9)
  await source.settled()
  await exportEntities(source.cluster, 'notes', file)
  const [header, entity, first, second, third] = linesOf(file)
  const importLines = (lines: readonly object[]): Promise<unknown> => {
    const all = [header, ...lines, { end: true, count: 1 }]
    writeFileSync(edited, all.map((line) => JSON.stringify(line)).join('\n'))
    return importEntities(target.cluster, edited)
  }
  const cases: readonly [object[], RegExp][] = [
    [[entity], /a page of the log "lines" of "a" is missing before line 3/],
    [[entity, first, third], /line 4 has an invalid page: its positions do not fit/],
    [[entity, second], /line 3 has an invalid page: its positions do not fit/],
    [[entity, first, second, { ...third, entries: ['1'] }], /line 5 .* positions do not fit/],
    [[entity, first, second, third, third], /line 6 .* names no further page/],
    [[entity, { ...first, key: 'b' }], /line 3 .* does not follow the record/],
    [[first], /line 2 .* does not follow the record/],
    [[entity, { ...first, entries: [1] }], /"entries" a list of strings/],
    [[entity, { ...first, entries: ['1', '2', '{'] }], /an entry of a log is not valid JSON/],
  ]
  for (const [lines, message] of cases) {
    await t.rejects(importLines(lines), { code: 'BACKUP_INVALID', message }, String(message))
  }
  t.notOk(target.store.rows('notes').size + target.store.pages.size, 'nothing has been written')
  await importLines([entity, first, { ...second, entries: ['-1', '-1', '-1'] }, third])
  t.same(
    await target.notes.get('a').labels(),
    [0, 1, 2, -1, -1, -1, 6, 7, 8],
    'entries can be edited',
  )

  const record = JSON.parse(entity.data)
  const deletions = [{ id: 'old', from: 0, to: 1 }]
  Object.assign(record.logs.lines, { to: 0, firstPageEnd: 0, tailStart: 0, deletions })
  await importLines([{ key: 'b', data: JSON.stringify(record) }])
  t.match(target.store.record('b'), { format: 1 }, 'pending deletions are not imported')
})
