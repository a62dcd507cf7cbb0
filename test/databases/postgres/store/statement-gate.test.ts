import { AsyncLocalStorage } from 'node:async_hooks'
import { setTimeout } from 'node:timers'
import t, { type Test } from 'tap'
import { StatementGate } from '../../../../lib/databases/postgres/store/statement-gate.js'
import { useVirtualTimers } from '../../../support/virtual-timers.js'

// stalls.release.real.test.ts counts the sessions of a real server.

const TIMEOUT_MS = 5_000
const failure = (code: string): Error => Object.assign(new Error(code), { code })

/** The statement `locked` never finishes. Its client times out, and the server keeps running it. */
function start(t: Test, poolSize?: number) {
  const advance = useVirtualTimers(t)
  const server = {
    waiting: 0,
    running: 0,
    mostRunning: 0,
    probes: 0,
    latencyMs: 10,
    error: failure('timeout'),
    errorAfterMs: TIMEOUT_MS,
    probeError: undefined as Error | undefined,
    received: () => {},
  }
  const after = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
  const gate = new StatementGate(async (text) => {
    if (text.includes('pg_stat_activity')) {
      server.probes++
      if (server.probeError) throw server.probeError
      return { rows: [{ waiting: server.waiting }] }
    }
    server.received()
    if (text === 'locked') {
      server.waiting++
      await after(server.errorAfterMs)
      throw server.error
    }
    server.mostRunning = Math.max(server.mostRunning, ++server.running)
    await after(server.latencyMs)
    server.running--
    return { rows: [] }
  }, poolSize)
  const outcomes: string[] = []
  const send = (text: string, count = 1, table = 'carts'): void => {
    for (let at = 0; at < count; at++) {
      gate
        .queryFor(table, TIMEOUT_MS)(text, [])
        .then(
          () => outcomes.push('done'),
          ({ code }) => outcomes.push(code),
        )
    }
  }
  const stall = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      send('locked', 3)
      await advance(1_000)
    }
  }
  return { server, outcomes, send, stall, advance }
}

for (const poolSize of [1, 4, 20, undefined]) {
  t.test(`a stall leaves no more statements than a pool of size ${poolSize} has`, async (t) => {
    const { server, outcomes, send, stall, advance } = start(t, poolSize)
    await stall(60)
    t.equal(server.waiting, poolSize ?? 10)
    t.same(new Set(outcomes), new Set(['timeout', 'DEADLINE']))
    t.ok(server.probes <= 4 * 60, 'the rate of probes is limited')
    await advance(2 * TIMEOUT_MS)

    // The lock has been released, or the address leads to a new primary.
    server.waiting = 0
    send('select')
    await advance(server.latencyMs)
    t.equal(outcomes.at(-1), 'done')
  })
}

t.test('a database that responds is limited only by a known pool', async (t) => {
  for (const poolSize of [4, undefined]) {
    await t.test(`size ${poolSize}`, async (t) => {
      const { server, outcomes, send, advance } = start(t, poolSize)
      send('select', 50)
      await advance(1_000)
      t.same([outcomes.length, server.mostRunning, server.probes], [50, poolSize ?? 50, 0])
    })
  }
})

t.test('a database that is always slow is not treated as stalled', async (t) => {
  const { server, send, advance } = start(t)
  server.latencyMs = 3_000
  send('select')
  await advance(3_000)
  send('select', 20)
  await advance(2_000)
  send('select', 20)
  t.equal(server.running, 40)
})

t.test('a stalled table leaves a reserve to the other tables', async (t) => {
  const { server, outcomes, send, stall, advance } = start(t, 8)
  await stall(20)
  send('select', 5, 'leases')
  await advance(100)
  t.same([outcomes.filter((one) => one === 'done').length, server.mostRunning], [5, 2])
})

t.test('only a failure that can leave a statement behind counts', async (t) => {
  const cases = [
    ['57014', 1_000, 30],
    ['ECONNREFUSED', 1, 30],
    ['EPIPE', 1_000, 4],
    ['08P01', 1_000, 4],
  ] as const
  for (const [code, errorAfterMs, sent] of cases) {
    await t.test(code, async (t) => {
      const { server, stall } = start(t, 4)
      Object.assign(server, { error: failure(code), errorAfterMs })
      await stall(10)
      t.equal(server.waiting, sent)
    })
  }
})

t.test('a statement that never gets a response does not block a recovery', async (t) => {
  const { server, outcomes, send, advance } = start(t, 2)
  server.errorAfterMs = Infinity
  send('locked', 2)
  server.waiting = 0
  await advance(1_000)
  send('select')
  await advance(TIMEOUT_MS - 500)
  t.same(outcomes, ['done'])
})

t.test('failing probes hold statements back for a while, but not for ever', async (t) => {
  const { server, stall } = start(t, 4)
  server.probeError = failure('53300')
  await stall(30)
  t.equal(server.waiting, 4)
  await stall(15)
  t.equal(server.waiting, 8)
})

t.test('a probe that the server denies does not count as zero sessions', async (t) => {
  const { server, stall } = start(t, 4)
  server.probeError = failure('42501')
  await stall(30)
  t.equal(server.waiting, 4)
})

t.test('a held statement is sent in the async context of its caller', async (t) => {
  const { server, send, advance } = start(t, 1)
  const [tenant, seen] = [new AsyncLocalStorage<string>(), [] as unknown[]]
  server.received = () => void seen.push(tenant.getStore())
  for (const name of ['ann', 'bob']) tenant.run(name, () => send('select'))
  await advance(100)
  t.same(seen, ['ann', 'bob'])
})
