import t from 'tap'
import { Entity, testEntity } from '../../../lib/entities/index.js'
import { errorOf, withMembers } from '../members.js'

const SHARED = { count: 0, tags: [] as string[], limits: { daily: 1 }, note: undefined }

class Device extends Entity {
  state: any = SHARED

  read(): unknown {
    return this.state
  }

  tag(name: string): number {
    return this.state.tags.push(name)
  }

  limit(): string {
    return this.state.limits.daily.toFixed()
  }
}

const fillMissingFields = true

t.test('a stored state receives only the top-level fields that it lacks', async (t) => {
  const state = { count: null, limits: {}, retired: 1 }
  const device = testEntity(Device, { fillMissingFields, state })
  t.strictSame(device.state, { ...state, tags: [] })
  t.strictSame(await device.stub.read(), { ...state, tags: [] })
  t.equal(await device.stub.tag('new'), 1)
  t.strictSame(device.state, { ...state, tags: ['new'] })
  t.strictSame(SHARED.tags, [], 'an initial state that instances share is not changed')
})

t.test('fields are not filled by default, or in anything but a plain object', async (t) => {
  t.strictSame(await testEntity(Device, { state: { count: 1 } }).stub.read(), { count: 1 })
  for (const state of [[1], 'text', null, 0])
    t.strictSame(await testEntity(Device, { fillMissingFields, state }).stub.read(), state)
  class List extends Device {
    override state: any = ['first']
  }
  t.strictSame(await testEntity(List, { fillMissingFields, state: {} }).stub.read(), {})
  t.throws(() => testEntity(Device, { fillMissingFields: 1 as never }), {
    code: 'BAD_OPTION',
    message: /fillMissingFields to be a boolean/,
  })
})

t.test('fields are filled after migrate', async (t) => {
  const device = testEntity(Device, {
    fillMissingFields,
    version: 2,
    migrate: (state) => Object.freeze({ count: state.count ?? state.total }),
    migrateFrom: { version: 1, state: { total: 7 } },
  })
  const expected = { count: 7, tags: [], limits: { daily: 1 } }
  t.strictSame([device.state, await device.stub.read()], [expected, expected])
})

t.test('filling commits nothing until a method changes the state', async (t) => {
  await withMembers(1, async (members) => {
    const data = '{"format":1,"version":1,"receipts":[],"state":{"count":3}}'
    await members.put('devices', 'a', data)
    const [devices] = await members.open('devices', Device, { fillMissingFields })
    t.match(await devices.get('a').read(), { count: 3, tags: { length: 0 } })
    t.same([members.writes, (await members.row('devices', 'a'))?.data], [0, data])
    await devices.get('a').tag('new')
    t.match(await devices.inspect('a'), { version: 1, state: { count: 3, tags: ['new'] } })
  })
})

t.test('the error recommends the option only for a field that it would fill', async (t) => {
  const top = await errorOf(testEntity(Device, { state: { count: 1 } }).stub.tag('new'))
  t.match(
    top.message,
    /lacks state\.tags; if that field is new, set the option "fillMissingFields"/,
  )
  const nested = testEntity(Device, { fillMissingFields, state: { limits: {} } })
  const { message } = await errorOf(nested.stub.limit())
  t.match(message, /lacks state\.limits\.daily; if that field is new, give it a default with \?\?=/)
})
