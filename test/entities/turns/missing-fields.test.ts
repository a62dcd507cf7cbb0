import t from 'tap'
import {
  type Entities,
  Entity,
  type EntityOptions,
  testEntity,
} from '../../../lib/entities/index.js'
import { type Members, errorOf, withMembers } from '../members.js'

const SHARED = { count: 0, tags: [] as string[], limits: { daily: 1 }, note: undefined }

class Device extends Entity {
  state: any = SHARED

  read(): unknown {
    return this.state
  }

  tag(name: string): number {
    return this.state.tags.push(name)
  }

  remove(name: string, assignsUndefined?: boolean): void {
    if (assignsUndefined) this.state[name] = undefined
    else delete this.state[name]
  }

  set(name: string, value: unknown): void {
    this.state[name] = value
  }

  reset(): void {
    this.destroy()
  }

  limit(): string {
    return this.state.limits.daily.toFixed()
  }
}

/** The next release of `Device`. */
class LimitedDevice extends Device {
  override state: any = { ...SHARED, quota: 100 }
}

const fillMissingFields = true
const UNMARKED = '{"format":1,"version":1,"receipts":[],"state":{"count":3}}'

/** Runs `body` with a function that replaces the running code of the type. */
function withReleases(
  body: (
    deploy: (Class: typeof Device, options?: EntityOptions) => Promise<Entities<Device>>,
    members: Members,
  ) => Promise<void>,
): Promise<void> {
  return withMembers(1, (members) => {
    let running: Entities<Device> | undefined
    return body(async (Class, options) => {
      await running?.close()
      return (running = (await members.open('devices', Class, options))[0])
    }, members)
  })
}

t.test('a new field appears, and a deleted field stays deleted across deploys', async (t) => {
  await withReleases(async (deploy) => {
    let device = (await deploy(Device)).get('a')
    await device.remove('tags')
    await device.remove('limits', true)
    device = (await deploy(LimitedDevice)).get('a')
    t.strictSame(await device.read(), { count: 0, quota: 100 })
    await device.remove('quota')
    await (await deploy(Device)).get('a').set('tags', ['back'])
    device = (await deploy(LimitedDevice)).get('a')
    t.strictSame(await device.read(), { count: 0, tags: ['back'] }, 'even after a rollback')
    await device.reset()
    await device.set('count', 1)
    t.strictSame(await device.read(), { count: 1, tags: [], limits: { daily: 1 }, quota: 100 })
  })
})

t.test('an explicit option adds all missing fields, or none', async (t) => {
  await withReleases(async (deploy) => {
    await (await deploy(Device)).get('a').remove('tags')
    const read = async (fillMissingFields: boolean) =>
      (await deploy(LimitedDevice, { fillMissingFields })).get('a').read()
    t.strictSame(await read(true), { count: 0, tags: [], limits: { daily: 1 }, quota: 100 })
    t.strictSame(await read(false), { count: 0, limits: { daily: 1 } })
  })
})

t.test('a record that does not list its deleted fields needs a choice', async (t) => {
  await withReleases(async (deploy, members) => {
    await members.put('devices', 'a', UNMARKED)
    await members.put('devices', 'whole', UNMARKED.replace('3', '3,"tags":[],"limits":{}'))
    const devices = await deploy(Device)
    t.equal(await devices.get('whole').tag('new'), 1)
    await t.rejects(devices.get('a').read(), {
      code: 'BAD_OPTION',
      message: /^devices\("a"\) cannot run.* "tags".*fillMissingFields to true.*or to false/,
    })
    await (await deploy(Device, { fillMissingFields: false })).get('a').set('count', 4)
    t.strictSame(await (await deploy(LimitedDevice)).get('a').read(), { count: 4, quota: 100 })
  })
})

t.test('a field that a repair or a migration removes stays deleted', async (t) => {
  await withReleases(async (deploy) => {
    await (await deploy(Device)).get('a').set('count', 1)
    const devices = await deploy(LimitedDevice)
    await devices.repair('a', { action: 'replace', state: { count: 2, tags: [] }, overwrite: true })
    t.strictSame(await devices.get('a').read(), { count: 2, tags: [], quota: 100 })
    const migrate = ({ count }: any) => ({ count })
    const device = (await deploy(LimitedDevice, { version: 2, migrate })).get('a')
    await device.set('count', 3)
    t.strictSame(await device.read(), { count: 3, quota: 100 })
  })
})

t.test('a stored state receives only the top-level fields that it lacks', async (t) => {
  const state = { count: null, limits: {}, retired: 1 }
  const device = testEntity(Device, { state })
  t.strictSame(device.state, { ...state, tags: [] })
  t.strictSame(await device.stub.read(), { ...state, tags: [] })
  t.equal(await device.stub.tag('new'), 1)
  t.strictSame(device.state, { ...state, tags: ['new'] })
  t.strictSame(SHARED.tags, [], 'an initial state that instances share is not changed')
})

t.test('fields are not filled in anything but a plain object', async (t) => {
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
    const data = UNMARKED
    await members.put('devices', 'a', data)
    const [devices] = await members.open('devices', Device, { fillMissingFields })
    t.match(await devices.get('a').read(), { count: 3, tags: { length: 0 } })
    t.same([members.writes, (await members.row('devices', 'a'))?.data], [0, data])
    await devices.get('a').tag('new')
    t.match(await devices.inspect('a'), { version: 1, state: { count: 3, tags: ['new'] } })
  })
})

t.test('the error recommends the option only for a field that it would fill', async (t) => {
  const deleted = testEntity(Device)
  await deleted.stub.remove('tags')
  t.notMatch((await errorOf(deleted.stub.tag('new'))).message, /lacks/)
  const unfilled = testEntity(Device, { fillMissingFields: false, state: { count: 1 } })
  const top = await errorOf(unfilled.stub.tag('new'))
  t.match(
    top.message,
    /lacks state\.tags; if that field is new, set the option "fillMissingFields"/,
  )
  const nested = testEntity(Device, { fillMissingFields, state: { limits: {} } })
  const { message } = await errorOf(nested.stub.limit())
  t.match(message, /lacks state\.limits\.daily; if that field is new, give it a default with \?\?=/)
})
