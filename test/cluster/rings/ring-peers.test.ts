import { readFileSync } from 'node:fs'
import t from 'tap'
import { withRings } from './with-rings.js'

const NOTHING = new Uint8Array(0)

t.test('a member can send a request to one or all members of its ring', async (t) => {
  await withRings(4, {}, async (world, clusters, rings) => {
    const [first, second, third, last] = rings
    const ids = clusters.map(({ id }) => id)
    t.same(
      first.peers.members.map(({ id }) => id),
      ids.slice(1),
      'the member itself is not listed',
    )
    const remove = second.peers.handle('greet', (body, from) => Buffer.from(`${from} ${body[0]}`))
    third.peers.handle('greet', () => {})
    const answer = await first.peers.request(ids[1], 'greet', Uint8Array.of(7))
    t.equal(Buffer.from(answer).toString(), `${ids[0]} 7`)
    t.same(
      await first.peers.request(ids[2], 'greet', NOTHING),
      NOTHING,
      'an empty response is returned',
    )
    const none = { code: 'NO_HANDLER' }
    await t.rejects(first.peers.request(ids[3], 'greet', NOTHING), none)
    t.equal(
      (await first.peers.requestAll('greet', NOTHING)).length,
      2,
      'only members with a handler respond',
    )

    last.peers.handle('greet', () => new Promise(() => {}))
    const since = world.now
    t.equal(
      (await first.peers.requestAll('greet', NOTHING)).length,
      2,
      'a member whose handler hangs is omitted',
    )
    t.ok(world.now - since < 1_100)

    second.peers.handle('greet', () => NOTHING)
    remove()
    t.same(
      await first.peers.request(ids[1], 'greet', NOTHING),
      NOTHING,
      'the later handler stays registered',
    )
  })
})

t.test('an error thrown by a handler is reported and returned to the caller', async (t) => {
  await withRings(2, {}, async (_world, clusters, [one, other]) => {
    const faults: string[] = []
    clusters[1].on('fault', ({ code }) => faults.push(code))
    other.peers.handle('bad', () => {
      throw new Error('no')
    })
    other.peers.handle('text', () => 'no bytes' as never)
    const asked = (topic: string) => one.peers.request(clusters[1].id, topic, NOTHING)
    await t.rejects(asked('bad'), { code: 'HANDLER_FAILED', message: /no/ })
    await t.rejects(asked('text'), {
      code: 'HANDLER_FAILED',
      message: /expected the handler to return a Uint8Array/,
    })
    t.same(faults, ['HANDLER_FAILED', 'HANDLER_FAILED'])
  })
})

t.test('an invalid topic, body or handler is rejected', async (t) => {
  await withRings(1, {}, async (_world, [cluster], [{ peers }]) => {
    const bad = { code: 'BAD_OPTION' }
    // The topic "state" is reserved, because a handler for it would break state transfer.
    for (const topic of ['', 'a:b', 'a_b', 'state', 'x'.repeat(65), undefined as never]) {
      t.throws(() => peers.handle(topic, () => {}), { ...bad, message: /topic: expected 1 to 64/ })
      await t.rejects(peers.request(cluster.id, topic, NOTHING), bad)
      await t.rejects(peers.requestAll(topic, NOTHING), bad)
    }
    t.throws(() => peers.handle('a', 'b' as never), {
      ...bad,
      message: /expected a handler function/,
    })
    await t.rejects(peers.request(cluster.id, 'a', 'text' as never), bad)
    await t.rejects(peers.requestAll('a', 'text' as never), bad)
    await t.rejects(peers.request('nobody', 'a', NOTHING), { code: 'UNKNOWN_MEMBER' })
    t.throws(() => cluster.log('loud' as never, {}, 'x'), { ...bad, message: /level: expected/ })
  })
})

t.test(
  'the example in the doc comment matches the one in the guide, which test/docs/snippets.slow.test.ts runs',
  async (t) => {
    const source = readFileSync('lib/cluster/rings/ring-peers.ts', 'utf8')
    const [, example] = /^ \* (function [^]*?^ \* }\n)/m.exec(source) ?? []
    t.match(readFileSync('docs/guides/adapters.md', 'utf8'), example.replaceAll(/^ \* /gm, ''))
  },
)

t.test('a request to a peer has a timeout and a signal', async (t) => {
  await withRings(2, {}, async (world, clusters, [one, other]) => {
    other.peers.handle('slow', () => world.sleep(6_000))
    const ask = (options: object) => one.peers.request(clusters[1].id, 'slow', NOTHING, options)
    t.same(await ask({ timeoutMs: 7_000 }), NOTHING)
    await t.rejects(ask({ timeoutMs: 100 }), { code: 'DEADLINE', message: /100 ms/ })
    const control = new AbortController()
    const aborted = ask({ signal: control.signal })
    control.abort()
    await t.rejects(aborted, { code: 'ABORTED' })
    await t.rejects(ask({ signal: control.signal }), { code: 'ABORTED' })
    await t.rejects(ask({ timeout: 1 }), { code: 'BAD_OPTION' })
    await t.rejects(ask({ timeoutMs: -1 }), { code: 'BAD_OPTION' })
  })
})
