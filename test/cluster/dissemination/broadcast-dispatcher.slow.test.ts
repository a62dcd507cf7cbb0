import t from 'tap'
import type { GyreError } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'

const NEVER = new Promise<void>(() => {})
const BODY_BYTES = 60_000

function numbered(value: number, bytes = BODY_BYTES): Buffer {
  const body = Buffer.alloc(bytes)
  body.writeUInt32BE(value)
  return body
}

for (const [where, slow] of [
  ['another member', 1],
  ['the sender itself', 0],
] as const) {
  t.test(`slow broadcast handlers on ${where} are bounded and pause the sender`, async (t) => {
    await simulate({ nodes: 2 }, async (world) => {
      const members = await world.joinAll()
      let [started, running, maxRunning, maxAhead] = [0, 0, 0, 0]
      members[slow].handle('work', async () => {
        started++
        maxRunning = Math.max(maxRunning, ++running)
        await world.sleep(5_000)
        running--
      })
      for (let sent = 1; sent <= 900; sent++) {
        await members[0].broadcast('work', numbered(sent))
        maxAhead = Math.max(maxAhead, sent - started)
      }
      await world.until(() => started === 900 && running === 0, 30_000)
      t.equal(maxRunning, 256)
      t.ok(maxAhead * BODY_BYTES < 16_000_000, `the sender was ${maxAhead} broadcasts ahead`)
    })
  })
}

t.test('waiting ordered broadcasts keep their order across topics', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [a, b] = await world.joinAll()
    const started: number[] = []
    b.handle(
      'slow',
      ({ body }) => (started.push(Buffer.from(body).readUInt32BE()), world.sleep(50)),
    )
    b.handle('fast', ({ body }) => void started.push(Buffer.from(body).readUInt32BE()))
    const sent = Array.from({ length: 700 }, (_, index) => index)
    for (const i of sent) {
      await a.broadcast(i % 10 === 0 ? 'fast' : 'slow', numbered(i, 4), { ordered: true })
    }
    await world.until(() => started.length === sent.length, 10_000)
    t.same(started, sent)
  })
})

t.test('hanging broadcast handlers block neither the sender nor other topics', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    const faults: GyreError[] = []
    cluster.on('fault', (error) => void faults.push(error))
    let [started, others] = [0, 0]
    cluster.handle('hang', () => (started++, NEVER))
    cluster.handle('other', () => void others++)
    for (let i = 0; i < 256; i++) await cluster.broadcast('hang', Buffer.of())
    for (let i = 0; i < 1_200; i++) await cluster.broadcast('hang', numbered(i))
    await cluster.broadcast('other', Buffer.of())
    t.same({ started, others }, { started: 256, others: 1 })
    t.match(faults, { length: 1, 0: { code: 'BROADCASTS_LOST', message: /"hang" are being/ } })
  })
})

t.test('a pause ends when it is not renewed, or when the sender closes', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [a, b] = await world.joinAll()
    const pause = (lane: string): Promise<unknown> =>
      componentsOf(b).messenger.callInternal(a.id, 'pause', Buffer.from(lane))
    const isPaused = (topic: string): Promise<boolean> =>
      Promise.race([a.broadcast(topic, Buffer.of()), world.sleep(100).then(() => true)]).then(
        Boolean,
      )
    await pause('x'.repeat(200))
    t.equal(a.stats.messagesMalformed, 1)
    await Promise.all(Array.from({ length: 1_025 }, (_, index) => pause(`topic-${index}`)))
    t.same([await isPaused('topic-0'), await isPaused('topic-1024')], [true, false])
    await world.sleep(2_000)
    t.equal(await isPaused('topic-0'), false, 'the pause has expired')

    // The member has no handler for the request.
    componentsOf(b).messenger.handlers.addInternal('pause', () => Buffer.of())()
    a.handle('hang', () => NEVER)
    for (let i = 0; i < 380; i++) await b.broadcast('hang', numbered(i, i < 256 ? 4 : BODY_BYTES))
    await world.sleep(1_000)
    const waiting = a.broadcast('hang', Buffer.of()).then(() => 'resumed')
    t.equal(await isPaused('hang'), true)
    await a.close()
    t.equal(await waiting, 'resumed')
  })
})

t.test('a broadcast handler that throws is reported, and receives later broadcasts', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [sender, receiver] = await world.joinAll()
    const faults: string[] = []
    receiver.on('fault', (error) => void faults.push((error as GyreError).message))
    receiver.handle('work', () => {
      throw new Error('broken')
    })
    for (const value of [1, 2]) await sender.broadcast('work', numbered(value, 4))
    await world.until(() => faults.length === 2, 10_000)
    t.match(faults, [/broken/, /broken/])
  })
})
