import { EventEmitter } from 'node:events'
import { setTimeout } from 'node:timers'
import t, { type Test } from 'tap'
import { redisLeases, redisStore } from '../../../../lib/databases/redis/index.js'
import { evaluateOf } from '../../../../lib/databases/redis/store/index.js'
import { useVirtualTimers } from '../../../support/virtual-timers.js'

// These tests use fake clients. failovers.release.real.test.ts uses the real ones.

const LIBRARIES = ['ioredis', 'node-redis', 'node-redis 4'] as const

/**
 * A script is the message of its error, `silent`, `slow` or `ok`. It returns the number of the client that ran it.
 * A probe receives the response in `probes` for the user's client or for a duplicate, in the same notation.
 */
function start(t: Test, library: (typeof LIBRARIES)[number], isCluster = false) {
  const advance = useVirtualTimers(t)
  const clients: (EventEmitter & {
    close(): void
    isUp(): boolean
    condition: { select: number }
  })[] = []
  const probes = { client: 'READONLY replica', duplicate: 'primary-a', count: 0 }
  const server = { connectError: '', infoError: '' }
  /** The user's client leads to the `same` server as its duplicates, to an `other` one, or to a writable `replica`. */
  const markers = { client: 'other', keyError: '', clientError: '', count: 0 }
  const create = (isUp: boolean, select = 0) => {
    const number = clients.length
    const close = (): void => void (isUp = false)
    const condition = { select }
    const client = Object.assign(new EventEmitter(), {
      async eval(script: string) {
        if (!isUp) throw new Error('The client is closed')
        if (script.includes('master_replid')) {
          script = number === 0 ? probes.client : probes.duplicate
          if (number === 0) probes.count++
        }
        if (script === 'no id') return ''
        if (script.includes('redis.call')) {
          if (markers.keyError && script.includes('KEYS[2]')) throw new Error(markers.keyError)
          if (markers.clientError && number === 0) throw new Error(markers.clientError)
          if (number === 0 && markers.client !== 'same') return Number(markers.client === 'replica')
          const { count } = markers
          markers.count = Number(script.includes('SET'))
          return count
        }
        if (script === 'silent') return new Promise(() => {})
        if (script === 'slow') return new Promise((resolve) => setTimeout(() => resolve(isUp), 500))
        if (script.startsWith('primary')) return script
        if (script !== 'ok') throw new Error(script)
        return number
      },
      duplicate: (options?: { db?: number }): unknown => create(false, options?.db),
      async connect() {
        if (server.connectError) throw new Error(server.connectError)
        isUp = true
      },
      isUp: () => isUp,
      close,
      condition,
    })
    if (library === 'ioredis') {
      Object.assign(client, { isCluster, disconnect: close })
      Object.defineProperty(client, 'status', { get: () => (isUp ? 'ready' : 'end') })
    } else {
      const single = {
        select: async (database: number) => void (condition.select = database),
        async sendCommand() {
          if (server.infoError) throw new Error(server.infoError)
          return `id=7 db=${condition.select} sub=0`
        },
      }
      const closer = library === 'node-redis' ? { destroy: close } : { disconnect: close }
      Object.assign(client, closer, isCluster ? { masters: [] } : single)
      if (isCluster && library === 'node-redis 4') {
        const evaluate = client.eval
        Object.assign(client, {
          eval: () => Promise.reject(new Error('this method ignores the key')),
          sendCommand: (_key: string, _isReadOnly: boolean, words: string[]) => evaluate(words[1]),
        })
      }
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
  /** Runs a script each second, and resolves with the number of the client that runs one more. */
  const work = async (seconds: number): Promise<unknown> => {
    for (let second = 0; second < seconds; second++) {
      await advance(1_000)
      await run('ok')
    }
    await advance(0)
    return run('ok')
  }
  const open = (): number[] => clients.flatMap((one, at) => (one.isUp() ? at : []))
  return { client, clients, probes, markers, server, run, work, open, advance }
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

  t.test(
    `${library}: scripts return to the user's client once it leads to the primary`,
    async (t) => {
      const { probes, run, work, open, advance } = start(t, library)
      await run('READONLY replica')
      t.equal(await work(3), 1)
      probes.client = 'primary-a'
      await advance(1_000)
      const slow = run('slow')
      t.equal(await work(0), 0)
      await advance(500)
      t.same([await slow, open()], [true, [0]], 'the duplicate closes after its last script')
    },
  )

  t.test(`${library}: scripts do not return to a former primary that has resumed`, async (t) => {
    const { probes, run, work } = start(t, library)
    await run('READONLY replica')
    probes.client = 'primary-b'
    t.equal(await work(100), 1)
    probes.duplicate = 'Socket closed unexpectedly'
    t.equal(await work(30), 1, 'a brief failure of the new primary changes nothing')
    t.equal(await work(31), 0)
  })

  t.test(
    `${library}: without ids, scripts return only to a client that shares writes`,
    async (t) => {
      const { probes, markers, run, work } = start(t, library)
      await run('READONLY replica')
      probes.client = probes.duplicate = 'no id'
      for (const [client, connection] of [
        ['other', 1],
        ['replica', 1],
        ['same', 0],
      ]) {
        markers.client = client
        t.same([await work(3), markers.count], [connection, 0], client)
      }
    },
  )

  t.test(`${library}: a field gives the proof if the temporary key is denied`, async (t) => {
    const { probes, markers, run, work } = start(t, library)
    await run('READONLY replica')
    probes.client = probes.duplicate = 'no id'
    Object.assign(markers, {
      keyError: 'NOPERM no access to this key',
      clientError: 'Socket closed',
    })
    t.same([await work(3), markers.count], [1, 0], 'the field is deleted although the client fails')
    markers.clientError = ''
    t.equal(await work(3), 1)
    markers.client = 'same'
    t.equal(await work(3), 0)
  })

  t.test(`${library}: without any proof, scripts return only if the duplicate fails`, async (t) => {
    const { probes, markers, run, work } = start(t, library)
    await run('READONLY replica')
    probes.client = probes.duplicate = 'no id'
    Object.assign(markers, { client: 'same', keyError: 'Socket closed unexpectedly' })
    t.equal(await work(70), 1)
    probes.duplicate = 'Socket closed unexpectedly'
    t.equal(await work(61), 0)
  })

  t.test(`${library}: a probe does not reopen a duplicate that has been replaced`, async (t) => {
    const { probes, run, work, open, advance } = start(t, library)
    await run('READONLY replica')
    Object.assign(probes, { client: 'no id', duplicate: 'slow' })
    await work(1)
    await run('Socket closed unexpectedly')
    await advance(500)
    t.same([await run('ok'), open()], [2, [0, 2]])
  })

  t.test(`${library}: probes do not pile up on a silent client`, async (t) => {
    const { probes, run, work } = start(t, library)
    await run('READONLY replica')
    probes.client = 'silent'
    await work(60)
    t.equal(probes.count, 2)
  })

  t.test(`${library}: a duplicate that cannot authenticate or connect is replaced`, async (t) => {
    const { server, run, work, advance } = start(t, library)
    await run('READONLY replica')
    t.equal(await work(1), 1)
    await run('WRONGPASS invalid username-password pair')
    server.connectError = 'ERR max number of clients reached'
    t.equal(await run('ok'), server.connectError)
    await advance(500)
    await run('ok')
    server.connectError = ''
    t.equal(await run('ok'), 3)
  })

  t.test(
    `${library}: a duplicate uses the database that the application has selected`,
    async (t) => {
      const { client, clients, run, work } = start(t, library)
      await run('ok')
      client.condition.select = 2
      await work(1)
      await run('READONLY replica')
      t.equal(await run('ok'), 1)
      t.equal(clients[1].condition.select, 2)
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

t.test(
  'node-redis: a client whose database is unknown gets no duplicate, and one warning',
  async (t) => {
    const { client, server, run, work } = start(t, 'node-redis')
    const warnings: string[] = []
    const cluster = { log: (_: string, __: object, text: string) => warnings.push(text) }
    redisStore({ client }).open({ type: 'carts', cluster } as never)
    server.infoError = 'Socket closed unexpectedly'
    await run('READONLY replica')
    t.same([await work(1), warnings], [0, []])
    server.infoError = 'NOPERM this user has no permissions'
    await run('READONLY replica')
    t.equal(await work(3), 0)
    t.match(warnings, { length: 1, 0: /NOPERM.*allow that command/ })
  },
)

t.test(
  'node-redis: gyre stops sending CLIENT INFO to a proxy that closes the connection',
  async (t) => {
    const { client, server, work } = start(t, 'node-redis')
    const warnings = t.capture(process, 'emitWarning')
    const commands = t.capture(client as any, 'sendCommand', (client as any).sendCommand)
    server.infoError = 'Socket closed unexpectedly'
    await work(5)
    Object.assign(client, { isReady: true })
    server.infoError = 'LOADING the dataset'
    await work(5)
    t.same([commands().length, warnings.args()], [12, []], 'an outage does not end the checks')
    server.infoError = 'Socket closed unexpectedly'
    await work(10)
    t.equal(commands().length, 3)
    t.match(warnings.args(), { length: 1, 0: [/CLIENT INFO.*Socket closed/] })
  },
)

t.test('the warning about the client of a lease store is a process warning', async (t) => {
  const { server, run, work } = start(t, 'node-redis')
  const warnings = t.capture(process, 'emitWarning')
  server.infoError = 'ERR unknown subcommand'
  await run('ok')
  await work(2)
  t.match(warnings.args(), { length: 1, 0: [/^gyre: .*CLIENT INFO/, 'GyreWarning'] })
})

t.test('ioredis: a reconnecting client queues no script for another database', async (t) => {
  const { client } = start(t, 'ioredis')
  const reconnecting = Object.create(client, { status: { value: 'connecting' } })
  Object.assign(reconnecting, { options: { db: 0 }, prevCondition: { select: 2 } })
  await t.rejects(
    evaluateOf({ client: reconnecting }, 'test', 2_000)('ok', ['a'], []),
    /not connected/,
  )
})

t.test(
  'ioredis: a client that has ended by itself while connecting gets a duplicate',
  async (t) => {
    const { client, run } = start(t, 'ioredis')
    await run('ok')
    client.emit('connecting')
    client.close()
    client.emit('end')
    t.same([await run('ok'), await run('ok')], ['The client is closed', 1])
    Object.assign(client, { manuallyClosing: true })
    t.equal(await run('ok'), 'The client is closed', 'the application can still close it')
  },
)

t.test(
  "node-redis: a cluster's duplicate keeps its defaults, and stops retrying once it is closed",
  async (t) => {
    const defaults = { password: 'secret', socket: { tls: true, port: 7000 } }
    const versions = [
      ['node-redis', { _options: { defaults } }],
      ['node-redis 4', { masters: [{}, { client: { options: defaults } }] }],
    ] as const
    for (const [library, properties] of versions) {
      await t.test(library, async (t) => {
        const { client, run } = start(t, library, true)
        const duplicates = t.capture(
          Object.assign(client, properties),
          'duplicate',
          client.duplicate,
        )
        await run('CLUSTERDOWN now')
        await run('ok')
        const { password, socket } = (duplicates.args()[0][0] as any).defaults
        t.same(
          [password, socket.tls, socket.port, socket.reconnectStrategy(1)],
          ['secret', true, undefined, 50],
        )
        client.emit('disconnect')
        t.strictSame([socket.signal.aborted, socket.reconnectStrategy(1)], [true, false])
      })
    }
  },
)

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
