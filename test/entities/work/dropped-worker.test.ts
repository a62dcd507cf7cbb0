import t from 'tap'
import { entityLines } from '../../../lib/cli/admin/entity-view.js'
import { backupServiceOf } from '../../../lib/entities/backups/index.js'
import { Entity, type RegisteredEntities } from '../../../lib/entities/index.js'
import { normalizeRecord } from '../../../lib/entities/internal.js'
import { type Members, keyOn, sleep, withMembers } from '../members.js'

const WEEK_MS = 7 * 86_400_000
const RESEND = { action: 'resend', target: 'all' } as const
let isDown = true
let forwards = 0

class Box extends Entity<{ boxes: RegisteredEntities<Box> }> {
  state = { items: [] as string[] }
  post(to: string, items: string[]): void {
    for (const item of items) this.send(this.env.boxes, to).add(item)
  }
  add(item: string): void {
    if (isDown && !item.startsWith('ok')) throw new Error('down')
    this.state.items.push(item)
  }
  postForward(to: string, item: string): void {
    this.send(this.env.boxes, to).forward(item)
  }
  async forward(item: string): Promise<void> {
    forwards++
    await this.env.boxes.get('copies').add('ok')
    this.add(item)
  }
  list(): string[] {
    return this.state.items
  }
  remind(ms: number): void {
    this.setAlarm(Date.now() + ms)
  }
  alarm(): void {
    this.add('ok alarm')
  }
}

/** The receiver `key` is on the last member. */
async function openScene(members: Members) {
  const all = await members.open('boxes', Box)
  const [boxes, key] = [all[0] as RegisteredEntities<Box>, keyOn(all.at(-1)!)]
  const dropped = async () => (await boxes.inspect(key)).dropped
  const status = () => members.clusters[0].status()
  isDown = true
  return {
    members,
    boxes,
    key,
    dropped,
    post: (...items: string[]) =>
      boxes
        .get('sender')
        .post(key, items)
        .then(() => sleep(2_000)),
    kept: async () => (await dropped())?.messages.map(({ args }) => JSON.parse(args[0]).trim()),
    isReported: () => status().troubles.some(({ code }) => code === 'MESSAGES_DROPPED'),
    waiting: async () => (await boxes.inspect('sender')).outbox.length,
    problems: () => status().troubles.map(({ code }) => code),
    async edit(change: (record: any, entry: any) => unknown) {
      const record = JSON.parse((await members.row('boxes', key))!.data)
      change(record, record.receipts.at(-1))
      await members.put('boxes', key, JSON.stringify(record), 0)
    },
  }
}

function withScene(
  nodes: number,
  body: (scene: Awaited<ReturnType<typeof openScene>>) => Promise<void>,
) {
  return withMembers(nodes, async (members) => body(await openScene(members)))
}

t.test('a dropped message is reported by each owner until it is resent or discarded', async (t) => {
  await withScene(2, async ({ members, boxes, key, post, dropped, kept, isReported }) => {
    await t.rejects(boxes.get(key).add('an ordinary call'))
    await post('a', 'ok', 'b', 'c')
    t.same(
      [await kept(), await boxes.get(key).list(), isReported()],
      [['a', 'b', 'c'], ['ok'], true],
    )
    await members.clusters[1].leave()
    await sleep(200_000)
    t.ok(isReported(), 'the next owner finds the messages without a call')
    t.equal((await boxes.keys({ failing: true }).next()).value, key)
    const details = await boxes.inspect(key)
    t.match(details.lastErrors, [{ kind: 'message', count: 3, message: /dropped: down/ }])
    t.match(
      entityLines(details, Date.now()).join(),
      /add\("a"\) from boxes\("sender"\) threw 3 min ago: down/,
    )

    const [a, b] = (await dropped())!.messages
    for (const changed of [true, false]) {
      t.same(await boxes.repair(key, { action: 'resend', target: a.id }), { changed })
      t.same(await boxes.repair(key, { action: 'discard', target: b.id }), { changed })
      await sleep(1_000)
    }
    t.same([await kept(), isReported()], [['c', 'a'], true])
    t.same(
      members.faults.map((one) => one.dropped?.from),
      Array(4).fill('boxes("sender")'),
    )
    isDown = false
    await boxes.repair(key, RESEND)
    await sleep(1_000)
    t.same(
      [await kept(), await boxes.get(key).list(), isReported()],
      [undefined, ['ok', 'c', 'a'], false],
    )
    t.same(await boxes.repair(key, RESEND), { changed: false })
  })
})

t.test(
  'a message is kept once and resent once, whichever write fails or loses its response',
  async (t) => {
    for (let fault = 0; fault < 12; fault++) {
      await withScene(1, async ({ members, boxes, key, post, kept }) => {
        members.intercept.commit = async (real, _key, _etag, row) => {
          if (!row || members.writes !== 1 + (fault >> 1)) return real()
          if (fault % 2) await real()
          throw new Error('lost')
        }
        await post('a').then(() => sleep(3_000))
        const before = await kept()
        isDown = false
        await boxes.repair(key, RESEND)
        await sleep(5_000)
        t.same([before, await kept(), await boxes.get(key).list()], [['a'], undefined, ['a']])
      })
    }
  },
)

for (const [limit, items, fitting] of [
  ['number', Array.from({ length: 1_003 }, (_, at) => `${at}`), 1_000],
  ['size', ['a', 'b', 'c'].map((one) => one.padEnd(100_000)), 2],
] as const) {
  t.test(`messages beyond the limit of ${limit} wait in their outbox`, async (t) => {
    await withScene(1, async ({ members, boxes, key, post, kept, waiting, problems }) => {
      await post(...items)
      await sleep(70_000)
      t.same([(await kept())?.length, await waiting()], [fitting, items.length - fitting])
      t.match(problems().join(), /MESSAGES_STUCK.*MESSAGES_DROPPED/)
      t.match(members.faults.at(-1)?.message, /threw "down", and the receiver cannot keep more/)
      await boxes.get('another sender').post(key, ['ok'])
      await sleep(1_000)
      t.same(await boxes.get(key).list(), ['ok'], 'a message that succeeds is not held back')
      isDown = false
      await boxes.repair(key, RESEND)
      await sleep(80_000)
      t.equal(`${(await boxes.get(key).list()).sort()}`, `${[...items, 'ok'].sort()}`)
      t.same([await kept(), await waiting()], [undefined, 0])
    })
  })
}

t.test('a message that is too large to be kept waits in its outbox', async (t) => {
  await withScene(1, async ({ boxes, key, post, kept, waiting }) => {
    await post('huge'.padEnd(300_000))
    t.same([await kept(), await waiting()], [undefined, 1])
    isDown = false
    await sleep(10_000)
    t.same([(await boxes.get(key).list()).length, await waiting()], [1, 0])
  })
})

t.test('a message that waits in its outbox runs only once per failure backoff', async (t) => {
  await withScene(1, async ({ boxes, key }) => {
    await boxes.get('sender').postForward(key, 'huge'.padEnd(300_000))
    await sleep(100_000)
    forwards = 0
    await sleep(180_000)
    t.ok(forwards >= 2 && forwards <= 3, `${forwards} runs in three minutes`)
  })
})

t.test('a message that waits for more than a day does not repeat a nested change', async (t) => {
  await withScene(1, async ({ members, boxes, key }) => {
    await boxes.get('sender').postForward(key, 'huge'.padEnd(300_000))
    await sleep(100_000)
    // The receipt of the nested call is made almost a day old.
    const record = JSON.parse((await members.row('boxes', 'copies'))!.data)
    record.receipts[0][2] = Date.now() + 120_000
    await members.put('boxes', 'copies', JSON.stringify(record))
    await sleep(200_000)
    await boxes.get('copies').add('ok, which removes the expired receipts')
    await sleep(100_000)
    t.equal((await boxes.get('copies').list()).length, 2)
  })
})

t.test('messages do not expire, and do not hide an alarm', async (t) => {
  await withScene(1, async ({ boxes, key, post, kept, edit, isReported }) => {
    await post('a', 'b')
    await edit((_, entry) => {
      entry[2] -= 2 * WEEK_MS
      for (const message of entry[3]) message[0] -= 2 * WEEK_MS
    })
    await boxes.get(key).remind(20_000)
    await sleep(20_100)
    t.same(await boxes.get(key).list(), ['ok alarm'])
    await sleep(200_000)
    t.same([await kept(), isReported()], [['a', 'b'], true])
    t.same(await boxes.repair(key, { action: 'delete' }), { changed: true })
    t.same([await kept(), isReported()], [undefined, false])
  })
})

t.test('a store with a size limit loses no message', async (t) => {
  await withScene(1, async ({ members, boxes, key, post, kept, waiting }) => {
    members.intercept.commit = async (real, written, _etag, row) => {
      if (!row || written !== key || row.data.length < 25_000) return real()
      throw Object.assign(new Error('too large'), { isPermanent: true })
    }
    await post('a'.padEnd(10_000), 'b'.padEnd(10_000))
    await post('c'.padEnd(10_000))
    await t.rejects(boxes.get(key).add('ok'.padEnd(10_000)), { code: 'BAD_STORE' })
    t.same([await kept(), await waiting()], [['a', 'b'], 1])
  })
})

t.test('a program can discard the messages that it has compensated', async (t) => {
  await withScene(2, async ({ members, boxes, post, kept, isReported }) => {
    const refunds = new Map<string, unknown>()
    members.clusters[1].on('fault', ({ dropped }) => {
      if (dropped === undefined) return
      refunds.set(dropped.id, dropped.args[0])
      void boxes.repair(dropped.key, { action: 'discard', target: dropped.id })
    })
    await post('a', 'b', 'c')
    await sleep(2_000)
    t.same([[...refunds.values()], await kept(), isReported()], [['a', 'b', 'c'], undefined, false])
  })
})

t.test('a full outbox rejects a resend, and the message stays', async (t) => {
  await withScene(1, async ({ boxes, key, post, kept, edit }) => {
    await post('a')
    const stuck = {
      type: 'gone',
      key,
      method: 'add',
      args: ['1'.repeat(2 ** 21)],
      caller: 'c',
      seq: 1,
    }
    await edit((record) => (record.outbox = [stuck]))
    await t.rejects(boxes.repair(key, RESEND), { code: 'BUSY' })
    t.same(await kept(), ['a'])
  })
})

t.test('an import restores dropped messages, and removes them only if it overwrites', async (t) => {
  await withScene(1, async ({ members, key, post, kept, isReported }) => {
    await post('a')
    const saved = normalizeRecord((await members.row('boxes', key))!.data).data
    t.throws(
      () => normalizeRecord(saved.replace('"method"', '"verb"')),
      /"receipts" is missing or invalid/,
    )
    const plain = '{"format":1,"version":1,"receipts":[],"state":{"items":[]}}'
    const steps = [
      [plain, 'create', ['a']],
      [plain, 'overwrite', undefined],
      [saved, 'overwrite', ['a']],
    ] as const
    for (const [data, mode, expected] of steps) {
      await backupServiceOf(members.clusters[0], 'boxes').write({ entities: [{ key, data }], mode })
      await sleep(2_000)
      t.same([await kept(), isReported()], [expected, expected !== undefined])
    }
  })
})
