import { EventEmitter } from 'node:events'
import t, { type Test } from 'tap'
import { redisLeases, redisStore } from '../../../../lib/adapters/redis/index.js'
import { evaluateOf } from '../../../../lib/entities/stores/redis/index.js'
import { useVirtualTimers } from '../../../support/virtual-timers.js'

// These tests use fake clients. failovers.release.real.test.ts uses the real ones.

const LIBRARIES = ['ioredis', 'node-redis'] as const

/** A script is the message of its error, `silent` or `ok`. It returns the number of the client that ran it. */
function start(t: Test, library: (typeof LIBRARIES)[number], isCluster = false) {
  const advance = useVirtualTimers(t)
  const clients: (EventEmitter & { close(): void; isUp(): boolean })[] = []
  const create = (isUp: boolean) => {
    const number = clients.length
    const close = (): void => void (isUp = false)
    const client = Object.assign(new EventEmitter(), {
      async eval(script: string) {
        if (!isUp) throw new Error('The client is closed')
        if (script === 'silent') return new Promise(() => {})
        if (script !== 'ok') throw new Error(script)
        return number
      },
      duplicate: (): unknown => create(false),
      connect: async () => void (isUp = true),
      isUp: () => isUp,
      close,
    })
    if (library === 'ioredis') {
      Object.assign(client, { isCluster, disconnect: close })
      Object.defineProperty(client, 'status', { get: () => (isUp ? 'ready' : 'end') })
    } else {
      Object.assign(client, { destroy: close }, isCluster && { masters: [] })
      Object.defineProperty(client, 'isOpen', { get: () => isUp })
    }
    clients.push(client)
    return client
  }
  const client = create(true)
  const run = (script: string, key = 'a'): Promise<unknown> => {
    const evaluate = evaluateOf({ client }, 'test', 2_000)
    return evaluate(script, [key], []).catch((error) => error.code ?? error.message)
  }
  const open = (): number[] => clients.flatMap((one, at) => (one.isUp() ? at : []))
  return { client, clients, run, open, advance }
}

for (const library of LIBRARIES) {
  t.test(
    `${library}: scripts leave a bad connection, and the user's client stays open`,
    async (t) => {
      const { clients, run, open, advance } = start(t, library)
      t.equal(await run('OOM command not allowed'), 'OOM command not allowed')
      t.equal(await run('ok'), 0, 'an ordinary error changes nothing')
      await Promise.all([run('READONLY replica'), run('READONLY replica')])
      t.equal(await run('ok', 'b'), 1)
      await run('READONLY replica')
      t.equal(await run('ok'), 1, 'a new connection is not replaced immediately')
      const silent = run('silent')
      await advance(2_000)
      t.equal(await silent, 'DEADLINE')
      t.equal(await run('ok'), 2)
      await advance(1_000)
      await run('Socket closed unexpectedly')
      t.equal(await run('ok'), 3)
      t.same(open(), [0, 3])
      for (const one of clients) t.doesNotThrow(() => one.emit('error', new Error('restart')))
    },
  )

  t.test(`${library}: a failed shard does not disturb the other shards`, async (t) => {
    const { run, open, advance } = start(t, library, true)
    for (const key of ['a', 'b']) await run('CLUSTERDOWN now', key)
    t.same([await run('ok', 'a'), await run('ok', 'b'), await run('ok', 'c')], [1, 1, 0])
    await advance(1_000)
    await run('CLUSTERDOWN now', 'a')
    t.same([await run('ok', 'a'), await run('ok', 'b'), open()], [2, 1, [0, 1, 2]])
  })

  t.test(
    `${library}: a duplicate closes when it is idle, and with the user's client`,
    async (t) => {
      const { client, run, open, advance } = start(t, library)
      await run('LOADING data')
      await run('ok')
      await advance(4_000)
      t.equal(await run('ok'), 1)
      await advance(4_000)
      t.same(open(), [0, 1])
      await advance(1_000)
      t.same(open(), [0])
      t.equal(await run('ok'), 2)
      client.close()
      client.emit('end')
      t.equal(await run('ok'), 'The client is closed')
      t.equal(await run('ok'), 'The client is closed')
      t.same(open(), [])
    },
  )
}

t.test('anything but a supported client is rejected immediately', async (t) => {
  const { client } = start(t, 'ioredis')
  const cases = [
    [client, /\(\{ client \}\)/],
    [{ client, evaluate: client.eval }, /expected either/],
    [{ client: { eval: String, duplicate: String } }, /^client: /],
    [{ client: Promise.resolve(client) }, /got \[object Promise\]$/],
    [{ client: 'redis://:secret@db' }, /got a string$/],
    [{ client, timeoutMs: 0 }, /^timeoutMs/],
  ] as const
  for (const [options, message] of cases) {
    t.throws(() => redisStore(options as never), { code: 'BAD_OPTION', message })
    t.throws(() => redisLeases(options as never), { code: 'BAD_OPTION', message })
  }
})
