import t from 'tap'
import { backupServiceOf } from '../../../lib/entities/backups/index.js'
import { PageImport, exportWithPages } from '../../../lib/entities/backups/page-transfer.js'
import { withLargeRecords } from '../../../lib/entities/backups/part-transfer.js'
import { Entity, EntityLog, EntityTask } from '../../../lib/entities/index.js'
import { normalizeRecord } from '../../../lib/entities/internal.js'
import { keyOn, never, sleep, withMembers } from '../members.js'

/** Each quote takes eight bytes in a backup. */
const TEXT = '""""""""😀'.repeat(45_000)

class Upload extends Entity {
  state = {}
  lines = new EntityLog<string>(this, 'lines')
  jobs = ['a', 'b', 'c'].map(
    (name) => new EntityTask(this, name, (_context: unknown, _text: string) => never()),
  )
  start(): void {
    this.lines.append('x'.repeat(10_000))
    for (const job of this.jobs) job.start(TEXT)
  }
  async logged(): Promise<number> {
    return (await this.lines.read())[0].value.length
  }
}

t.test('a large record and its pages are read and written through another member', async (t) => {
  await withMembers(2, async (members) => {
    const [, uploads] = await members.open('uploads', Upload)
    const key = keyOn(uploads)
    await uploads.get(key).start()
    await sleep(2_000)
    const endpoint = withLargeRecords(backupServiceOf(members.clusters[0], 'uploads'))
    const saved: any[] = []
    const keep = async (lines: object): Promise<void> => void saved.push(...[lines].flat())
    const sink = { write: keep, writePages: keep, mark: () => async () => {} }
    let cursor: string | undefined
    do {
      const page = await endpoint.read({ cursor, format: 2 })
      for (const entity of page.entities) await exportWithPages(endpoint, entity, sink)
      cursor = page.cursor
    } while (cursor !== undefined)
    const [entity, ...pages] = saved
    t.ok(JSON.stringify(entity).length > 2 ** 23)
    t.same((await endpoint.pages({ action: 'reload', key })).entity, entity)

    await uploads.repair(key, { action: 'delete' })
    const pageImport = new PageImport(endpoint)
    const reserved = await pageImport.start(entity, 'create')
    for (const page of pages) await pageImport.add(page)
    await pageImport.flush()
    t.same(await endpoint.write({ entities: [reserved], mode: 'create' }), { stored: 1 })
    const { tasks } = JSON.parse((await members.row('uploads', key))!.data)
    t.same(
      [JSON.parse(tasks.c[0].args[0]) === TEXT, await uploads.get(key).logged()],
      [true, 10_000],
    )
  })
})

t.test(
  'an owner holds few records for a short time, and writes none that lacks a part',
  async (t) => {
    await withMembers(1, async (members) => {
      await members.open('uploads', Upload)
      const service = backupServiceOf(members.clusters[0], 'uploads')
      const part = btoa('{"format":1,"version":1,"receipts":[],"state":{}}')
      const upload = (id: string, index = 0) =>
        service.pages({ action: 'upload', key: 'a', id, index, part })
      const write = (id: string, count = 1) =>
        service.write({ entities: [{ key: 'a', data: '', parts: { id, count } }], mode: 'create' })
      for (const id of 'abcde') await upload(id)
      await t.rejects(upload('e', -1), /expected the index/)
      await t.rejects(write('a'), /was interrupted/)
      await t.rejects(write('b', 2), /was interrupted/)
      t.equal(await members.row('uploads', 'a'), undefined)
      t.same(await write('c'), { stored: 1 })
      await sleep(31_000)
      await t.rejects(write('d'), /was interrupted/)
    })
  },
)

t.test(
  'an import accepts a stored error whose properties are nested more deeply than a state',
  async (t) => {
    const error = `{"name":"Error","message":"","properties":{"a":${'['.repeat(600)}${']'.repeat(600)}}}`
    const data = `{"format":1,"version":1,"receipts":[["c",0,1,[[1,"",${error}]]]],"state":0}`
    t.equal(normalizeRecord(data).data, data)
  },
)
