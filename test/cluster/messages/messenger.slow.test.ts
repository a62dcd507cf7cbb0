import type { Answer, Cluster, Message } from '../../../lib/cluster/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import t from 'tap'

const bytes = (text: string): Uint8Array => Buffer.from(text)

const text = (body?: Uint8Array): string => Buffer.from(body ?? []).toString()

/** Runs `main` in a simulated cluster of `nodes` members, once every member sees all others. */
function inCluster(
  nodes: number,
  main: (world: SimulatedWorld, clusters: Cluster[]) => Promise<void>,
  network = {},
): Promise<void> {
  return simulate({ nodes, network, profile: 'lan' }, async (world) => {
    const clusters = await world.joinAll()
    const all = (): boolean => clusters.every(({ members }) => members.length === nodes)
    await world.until(all, 20_000)
    await main(world, clusters)
  })
}

t.test('send()', async (t) => {
  t.test('delivers a message as a datagram, or waits for its handler', async (t) => {
    await inCluster(3, async (world, [a, b]) => {
      const got: Message[] = []
      const remove = b.handle('news', (message) => void got.push(message))
      await a.send('node-1', 'news', bytes('quick'), { reliable: false })
      await a.send(b.self, 'news', bytes('sure'), { reliable: true })
      t.same(
        got.map(({ topic, body, from, kind }) => [topic, text(body), from, kind]),
        [
          ['news', 'quick', 'node-0', 'send'],
          ['news', 'sure', 'node-0', 'send'],
        ],
      )
      await b.send(b.self, 'news', bytes('to ourselves'))
      t.equal(got.length, 3)
      remove()
      await a.send(b.self, 'news', bytes('nobody there'))
      await world.sleep(50)
      t.equal(b.stats.messagesUnhandled, 1)
      t.equal(a.stats.messagesSent, 3)
      t.equal(b.stats.messagesReceived, 3)
    })
  })

  t.test('and the related methods reject invalid arguments and calls after leave()', async (t) => {
    await inCluster(2, async (_world, [a, b]) => {
      const big = new Uint8Array(1_400)
      const huge = new Uint8Array(9 * 1_024 * 1_024)
      const say = (...args: Parameters<Cluster['send']>): Promise<void> => a.send(...args)
      await t.rejects(say('node-1', 't', big, { reliable: false }), { code: 'MESSAGE_TOO_LARGE' })
      await t.rejects(say('node-1', 't', huge, { reliable: true }), { code: 'MESSAGE_TOO_LARGE' })
      await t.rejects(say('node-1', 't', huge), { code: 'MESSAGE_TOO_LARGE' })
      await t.rejects(say('nobody', 't', bytes('')), { code: 'UNKNOWN_MEMBER' })
      await t.rejects(say('nobody', 't', bytes(''), { reliable: true }), { code: 'UNKNOWN_MEMBER' })
      await t.rejects(say('node-1', '', bytes('')), { code: 'BAD_OPTION' })
      await t.rejects(say('node-1', 'x'.repeat(129), bytes('')), { code: 'BAD_OPTION' })
      await t.rejects(say('node-1', 't', 'text' as never), { code: 'BAD_OPTION' })
      for (const timeoutMs of [0, null as never]) {
        await t.rejects(a.request('node-1', 't', bytes(''), { timeoutMs }), { code: 'BAD_OPTION' })
        t.throws(() => a.query('t', bytes(''), { timeoutMs }), { code: 'BAD_OPTION' })
      }
      t.throws(() => a.broadcast('t', huge), { code: 'MESSAGE_TOO_LARGE' })
      t.throws(() => a.query('', big), { code: 'BAD_OPTION' })
      a.handle('once', () => {})
      t.throws(() => a.handle('once', () => {}), { code: 'BAD_OPTION' })
      t.throws(() => a.handle('', () => {}), { code: 'BAD_OPTION' })
      await a.leave()
      await t.rejects(say('node-1', 't', bytes('')), { code: 'CLOSED' })
      await t.rejects(a.request('node-1', 't', bytes('')), { code: 'CLOSED' })
      t.throws(() => a.broadcast('t', bytes('')), { code: 'CLOSED' })
      t.throws(() => a.query('t', bytes('')), { code: 'CLOSED' })
      await t.rejects(b.request('node-0', 't', bytes('')), { code: 'UNKNOWN_MEMBER' })
    })
  })
})

t.test('requests', async (t) => {
  t.test(
    'receive responses in any order, from other members and from the sender itself',
    async (t) => {
      await inCluster(3, async (world, [a, b]) => {
        for (const one of [a, b]) {
          one.handle('double', async ({ body }) => {
            await world.sleep(100 - body[0])
            return Uint8Array.of(2 * body[0])
          })
        }
        const answers = [1, 50, 99].map((n) => a.request('node-1', 'double', Uint8Array.of(n)))
        t.same(
          (await Promise.all(answers)).map(([n]) => n),
          [2, 100, 198],
        )
        t.same([...(await b.request('node-1', 'double', Uint8Array.of(4)))], [8])
        const large = new Uint8Array(1_000_000).fill(7)
        b.handle('echo', ({ body }) => body)
        t.equal((await a.request(b.self, 'echo', large)).length, large.length)
        b.handle('nothing', () => {})
        t.equal((await a.request(b.self, 'nothing', large)).length, 0)
      })
    },
  )

  t.test('fail with an error code that identifies the cause', async (t) => {
    await inCluster(3, async (world, [a, b]) => {
      const faults: string[] = []
      b.on('fault', (error) => void faults.push(error.message))
      b.handle('throws', () => {
        throw new Error('no such user')
      })
      b.handle('odd', () => {
        throw 'just text'
      })
      b.handle('wrong', () => 'text' as never)
      b.handle('huge', () => new Uint8Array(9 * 1_024 * 1_024))
      const ask = (topic: string, of = b): Promise<Uint8Array> => a.request(of.id, topic, bytes(''))
      await t.rejects(ask('nothing'), { code: 'NO_HANDLER' })
      await t.rejects(ask('throws'), { code: 'HANDLER_FAILED', message: /no such user/ })
      await t.rejects(ask('odd'), { code: 'HANDLER_FAILED', message: /just text/ })
      await t.rejects(ask('wrong'), { code: 'HANDLER_FAILED', message: /Uint8Array/ })
      await t.rejects(ask('huge'), { code: 'MESSAGE_TOO_LARGE' })
      await t.rejects(ask('nothing', a), { code: 'NO_HANDLER' })
      await world.sleep(10)
      t.equal(faults.length, 3)
      t.equal(a.stats.callsFailed, 6)
      b.handle('later', () => world.sleep(50).then(() => Promise.reject(new Error('late'))))
      await b.send(b.id, 'later', bytes(''))
      t.equal(faults.length, 3, 'send() does not wait for the handler')
      await world.sleep(60)
      t.equal(faults.length, 4, 'the failure of the handler is reported later')
    })
  })

  t.test('fail when they time out or when the caller aborts them', async (t) => {
    await inCluster(3, async (world, [a, b]) => {
      const ended: string[] = []
      b.handle('slow', async ({ signal }) => {
        await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()))
        ended.push('aborted')
      })
      const slow = (options: object): Promise<Uint8Array> =>
        a.request(b.id, 'slow', bytes(''), options)
      await t.rejects(slow({ timeoutMs: 200 }), { code: 'DEADLINE' })
      await world.sleep(100)
      t.same(ended, ['aborted'])
      const control = new AbortController()
      const waiting = slow({ signal: control.signal })
      await world.sleep(50)
      control.abort(new Error('enough'))
      await t.rejects(waiting, { code: 'ABORTED', cause: { message: 'enough' } })
      await t.rejects(slow({ signal: control.signal }), { code: 'ABORTED' })
      await world.sleep(100)
      t.equal(ended.length, 2)
    })
  })

  t.test('can time out or be aborted while the connection is still opening', async (t) => {
    await inCluster(3, async (world, [a, b]) => {
      const heal = world.cut([0], [1, 2])
      const early = a.request(b.id, 't', bytes(''), { timeoutMs: 300 })
      await t.rejects(
        early,
        { code: 'UNREACHABLE' },
        'a request that was never sent fails with UNREACHABLE',
      )
      const control = new AbortController()
      const waiting = a.request(b.id, 't', bytes(''), { signal: control.signal })
      await world.sleep(10)
      control.abort()
      await t.rejects(waiting, { code: 'ABORTED' })
      heal()
    })
  })

  t.test('fail promptly if the target crashes or leaves', async (t) => {
    await inCluster(4, async (world, [a, b, c]) => {
      for (const one of [b, c]) one.handle('never', () => new Promise<void>(() => {}))
      const crash = a.request(b.id, 'never', bytes(''), { timeoutMs: 60_000 })
      await world.sleep(100)
      world.kill(1)
      const from = world.now
      await t.rejects(crash, { code: 'CALL_LOST' })
      t.ok(world.now - from < 5_000)
      const leave = a.request(c.id, 'never', bytes(''), { timeoutMs: 60_000 })
      await world.sleep(100)
      void c.leave()
      await t.rejects(leave, { code: 'CALL_LOST' })
      await world.until(() => a.member(b.id)?.state === 'faulty', 10_000)
      await t.rejects(a.request(b.id, 'never', bytes('')), { code: 'UNKNOWN_MEMBER' })
      const refused = a.request('node-3', 'never', bytes(''))
      world.kill(3)
      await t.rejects(refused, { code: 'UNREACHABLE' })
    })
  })

  t.test('are rejected with BUSY if too many are in flight', async (t) => {
    await inCluster(2, async (_world, [a, b]) => {
      b.handle('never', () => new Promise<void>(() => {}))
      const control = new AbortController()
      const { signal } = control
      const calls = Array.from({ length: 1_100 }, () =>
        a.request(b.id, 'never', bytes(''), { signal }).catch((error: unknown) => error),
      )
      const busy = await Promise.race(calls)
      t.match(busy, { code: 'BUSY' })
      control.abort()
      await Promise.all(calls)
    })
  })

  t.test('copy their body and reject an invalid signal', async (t) => {
    await inCluster(3, async (world, [a, b]) => {
      b.handle('echo', ({ body }) => body)
      const body = Buffer.from('hello')
      const first = a.request(b.id, 'echo', body)
      body.fill('x')
      t.equal(text(await first), 'hello')
      const signal = new AbortController() as never
      const bad = { code: 'BAD_OPTION', message: /expected an AbortSignal/ }
      await t.rejects(a.request(b.id, 'echo', body, { signal }), bad)
      await t.rejects(
        a.ring('r').run('key', () => {}, { signal }),
        bad,
      )
      await t.rejects(a.ring('r').forward('echo', 'key', body, { signal }), bad)
      await a.leave()
      await world.sleep(100)
      t.equal(b.closed, false)
    })
  })

  t.test('fail with HANDLER_FAILED instead of BUSY if a nested request is rejected', async (t) => {
    await inCluster(3, async (world, [a, b, c]) => {
      c.handle('never', () => new Promise<void>(() => {}))
      b.handle('nested', () => b.request(c.id, 'never', bytes('')))
      b.handle('wordy', () => Promise.reject(new Error('x'.repeat(2 ** 20))))
      const control = new AbortController()
      const { signal } = control
      const calls = Array.from({ length: 1_024 }, () =>
        b.request(c.id, 'never', bytes(''), { signal }).catch(() => {}),
      )
      await world.sleep(10)
      const nested = a.request(b.id, 'nested', bytes(''))
      await t.rejects(nested, { code: 'HANDLER_FAILED', message: /too many calls/ })
      let heard = 0
      c.handle('news', () => void heard++)
      await b.broadcast('news', new Uint8Array(10_000))
      await world.sleep(1_000)
      t.equal(heard, 1, 'a broadcast is delivered although the call limit is reached')
      const wordy = await a
        .request(b.id, 'wordy', bytes(''))
        .catch((error: unknown) => String(error))
      t.ok(wordy.length < 5_000)
      control.abort()
      await Promise.all(calls)
    })
  })

  t.test('are completed before the target leaves, and fail when the member closes', async (t) => {
    await inCluster(3, async (world, [a, b]) => {
      b.handle('slow', () => world.sleep(1_000).then(() => bytes('done')))
      b.handle('never', () => new Promise<void>(() => {}))
      let isAborted = false
      b.handle('news', ({ signal }) => {
        signal.addEventListener('abort', () => void (isAborted = true))
        return new Promise<void>(() => {})
      })
      const slow = a.request(b.id, 'slow', bytes(''))
      // The leave waits for this request only until `leaveMs`.
      const never = b.request(b.id, 'never', bytes(''), { timeoutMs: 60_000 })
      await a.send(b.id, 'news', bytes(''))
      await world.sleep(10)
      await b.leave()
      t.equal(text(await slow), 'done')
      await t.rejects(never, { code: 'CLOSED' })
      t.ok(isAborted)
    })
  })

  t.test('succeed after an idle channel has been closed', async (t) => {
    await inCluster(2, async (world, [a, b]) => {
      b.handle('echo', ({ body }) => body)
      const echo = async (): Promise<string> => text(await a.request(b.id, 'echo', bytes('x')))
      t.equal(await echo(), 'x')
      await world.sleep(40_000)
      t.equal(await echo(), 'x')
      await world.sleep(200_000)
      t.equal(await echo(), 'x')
    })
  })
})

t.test('queries', async (t) => {
  t.test(
    'yield the responses of all members that pass the filter, in order of arrival',
    async (t) => {
      await inCluster(5, async (world, clusters) => {
        clusters.forEach((one, i) => {
          one.handle('who', async () => {
            await world.sleep(100 * (5 - i))
            return bytes(one.id)
          })
        })
        const all: string[] = []
        for await (const { body } of clusters[0].query('who', bytes(''))) {
          all.push(text(body))
          // More responses arrive while the loop is processing this one.
          await world.sleep(150)
        }
        t.same(all, ['node-4', 'node-3', 'node-2', 'node-1', 'node-0'])
        const filter = ({ id }: { readonly id: string }): boolean => id !== 'node-4'
        const some: Answer[] = []
        const { signal } = new AbortController()
        for await (const answer of clusters[0].query('who', bytes(''), { filter, signal })) {
          some.push(answer)
          if (some.length === 2) break
        }
        t.same(
          some.map(({ member }) => member),
          ['node-3', 'node-2'],
        )
        const failed: Answer[] = []
        for await (const answer of clusters[0].query('what', bytes(''))) failed.push(answer)
        t.ok(failed.every(({ error }) => (error as { code?: string }).code === 'NO_HANDLER'))
        t.equal(failed.length, 5)
      })
    },
  )
})

t.test('a request to the member itself can also time out or be aborted', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0, { seeds: [] })
    const signals: AbortSignal[] = []
    cluster.handle('hangs', ({ signal }) => {
      signals.push(signal)
      return new Promise<void>(() => {})
    })
    const ask = (options: object) => cluster.request('node-0', 'hangs', bytes('x'), options)
    await t.rejects(ask({ timeoutMs: 100 }), { code: 'DEADLINE' })
    const control = new AbortController()
    const waiting = ask({ signal: control.signal })
    await world.sleep(10)
    control.abort()
    await t.rejects(waiting, { code: 'ABORTED' })
    t.same(
      signals.map(({ aborted }) => aborted),
      [true, true],
    )
  })
})
