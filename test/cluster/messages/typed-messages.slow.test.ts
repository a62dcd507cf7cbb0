import t from 'tap'
import { json, type Codec, type GyreError } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'

// These tests cover topics, routes and shared state that use a codec to carry typed values.

interface Price {
  readonly item: string
  readonly amount: number
}

const number: Codec<number> = {
  encode(value) {
    const bytes = Buffer.alloc(8)
    bytes.writeDoubleBE(value)
    return bytes
  },
  decode: (bytes) => Buffer.from(bytes).readDoubleBE(),
}

t.test('a topic encodes and decodes messages, requests and responses', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const clusters = await world.joinAll()
    await world.until(() => clusters.every(({ members }) => members.length === 3), 10_000)
    const [a, b] = clusters
    const heard: string[] = []
    for (const one of clusters) {
      one.topic<Price>('price').handle(({ body: { item, amount }, from }) => {
        heard.push(`${one.id}: ${item} ${amount} from ${from}`)
      })
      one.topic('double', number).handle(({ body }) => 2 * body)
      one.topic('words', json<string>(), number).handle((message) => {
        const { body, signal } = { ...message }
        t.equal(signal.aborted, false, 'a copy of the message includes the signal')
        return body.split(' ').length
      })
    }
    a.topic<Price>('price').broadcast({ item: 'tea', amount: 3 })
    await world.sleep(1_000)
    t.same(
      heard.sort(),
      ['node-0', 'node-1', 'node-2'].map((id) => `${id}: tea 3 from node-0`),
    )
    await a.topic<Price>('price').send(b.self, { item: 'rum', amount: 9 }, { reliable: true })
    t.equal(heard.at(-1), 'node-1: rum 9 from node-0')
    t.equal(await a.topic('double', number).request('node-1', 21), 42)
    t.equal(await a.topic('words', json<string>(), number).request('node-1', 'one two'), 2)
    t.equal(await a.topic<Price>('price').request('node-1', { item: 'x', amount: 1 }), undefined)
    const answers: (number | undefined)[] = []
    for await (const { body } of a.topic('double', number).query(4)) answers.push(body)
    t.same(answers, [8, 8, 8])
  })
})

t.test('the JSON codec encodes undefined as an empty body', async (t) => {
  const { encode, decode } = json<number | undefined>()
  t.equal(encode(undefined).length, 0)
  t.same([decode(encode(undefined)), decode(encode(7))], [undefined, 7])
})

t.test('a decoding error is reported to both the sender and the receiver', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [a, b] = await world.joinAll()
    await world.until(() => a.members.length === 2 && b.members.length === 2, 10_000)
    const faults: GyreError[] = []
    b.on('fault', (error) => void faults.push(error))
    b.topic('sum', number).handle(({ body }) => body)
    b.handle('odd', () => Buffer.from('{'))
    await t.rejects(a.topic<string>('sum').request('node-1', 'x'), {
      code: 'HANDLER_FAILED',
      message: /sum from node-0: the codec could not decode 3 bytes/,
    })
    t.match(faults, [{ code: 'BAD_BODY' }])
    await t.rejects(a.topic<string>('odd').request('node-1', 'x'), { code: 'BAD_BODY' })
    const answers: (string | undefined)[] = []
    for await (const { member, error } of a.topic<string>('odd').query('x')) {
      answers.push(`${member} ${(error as GyreError).code}`)
    }
    t.same(answers.sort(), ['node-0 NO_HANDLER', 'node-1 BAD_BODY'])
  })
})

t.test('a ring route encodes and decodes requests and responses', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const rings = (await world.joinAll()).map((one) => one.ring('shop', { slots: 16 }))
    for (const ring of rings) {
      ring.route<readonly number[], number>('sum').handle(({ key, body }) => {
        return body.length > 0
          ? body.reduce((sum, one) => sum + one, String(key).length)
          : undefined
      })
    }
    await Promise.all(rings.map((ring) => ring.settled()))
    const sum = rings[0].route<readonly number[], number>('sum')
    t.same(await Promise.all(['a', 'bc', 'def'].map((key) => sum.forward(key, [1, 2]))), [4, 5, 6])
    t.equal(await sum.forward('a', []), undefined)
  })
})

t.test('a shared state entry holds typed values and lists them by member', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const [a, b, c] = await world.joinAll()
    const loads = [a, b, c].map(({ state }) => state.entry<number>('load'))
    loads[0].set(0.5)
    loads[1].set(0)
    b.state.set('other', Buffer.from('x'))
    await world.until(() => loads[2].all().size === 2, 10_000)
    t.same([...loads[2].all()].sort(), [
      ['node-0', 0.5],
      ['node-1', 0],
    ])
    t.same([loads[2].get(), loads[2].get('node-1')], [undefined, 0])
    t.same([...c.state.holders('other').keys()], ['node-1'])
    // A value that cannot be decoded is treated as absent.
    a.state.set('load', Buffer.from('{'))
    await world.until(() => loads[2].all().size === 1, 10_000)
    t.equal(loads[2].get('node-0'), undefined)
    loads[1].delete()
    await world.until(() => loads[2].all().size === 0, 10_000)
    loads[1].set(3)
    await world.until(() => loads[2].all().size === 1, 10_000)
    world.crash(1)
    await world.until(() => loads[2].all().size === 0, 20_000)
  })
})
