import t from 'tap'
import { testEntity } from '../../../lib/entities/index.js'
import { SnapshotClient } from '../../../lib/objects/stored/snapshot-client.js'
import { SnapshotEntity } from '../../../lib/objects/stored/snapshot-entity.js'

const large = (letter: string) => ({ content: `"${letter.repeat(400_000)}"`, entry: undefined })
const small = (letter: string) => ({ content: `"${letter}"`, entry: undefined })

async function open(entity) {
  const client = new SnapshotClient(entity)
  return { client, head: await client.readHead() }
}

async function contentIn(entity) {
  const { client, head } = await open(entity)
  return (await client.load(head)).content
}

for (const captureOf of [small, large]) {
  t.test(`the first of two rivals to write a ${captureOf.name} snapshot wins`, async (t) => {
    const { stub } = testEntity(SnapshotEntity)
    await (await open(stub)).client.write(captureOf('a'))
    const [first, second] = [await open(stub), await open(stub)]
    t.ok(await first.client.write(captureOf('b')))
    t.notOk(await second.client.write(captureOf('c')))
    t.ok((await contentIn(stub)) === captureOf('b').content)
    await stub.delete()
    t.notOk(await first.client.write(captureOf('d')), 'a deletion ends the descent')
  })

  t.test(
    `an interrupted save leaves the earlier snapshot until a ${captureOf.name} one`,
    async (t) => {
      const { stub } = testEntity(SnapshotEntity)
      await (await open(stub)).client.write(large('a'))
      await stub.stage({ writer: 'dead', count: 1 }, (await stub.read()).version, 0, 'torn')
      t.ok((await contentIn(stub)) === large('a').content)
      const reader = await open(stub)
      t.ok(await (await open(stub)).client.write(captureOf('b')))
      t.ok((await contentIn(stub)) === captureOf('b').content)
      await t.rejects(reader.client.load(reader.head), { code: 'NOT_OWNER' })
    },
  )
}

t.test("a writer's late write and its incomplete draft change nothing", async (t) => {
  const { stub } = testEntity(SnapshotEntity)
  const snapshot = { writer: 'w', entry: undefined, parts: 0 }
  await stub.write({ ...snapshot, count: 2, data: '"new"' }, '')
  await stub.write({ ...snapshot, count: 1, data: '"old"' }, '')
  const incomplete = { ...snapshot, count: 5, data: '', parts: 2 }
  await t.rejects(stub.write(incomplete, undefined), { code: 'BAD_STORE' })
  t.equal(await contentIn(stub), '"new"')
})
