import t from 'tap'
import { backupServiceOf } from '../../../lib/entities/backups/index.js'
import { Entity, normalizeRecord } from '../../../lib/entities/index.js'
import { sleep, withMembers } from '../members.js'

class Upload extends Entity {
  state = {}
}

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
