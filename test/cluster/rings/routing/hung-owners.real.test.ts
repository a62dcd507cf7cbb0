import { fork } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import t, { type Test } from 'tap'
import { fetchOnRing, httpOnRing, pathPart } from '../../../../lib/adapters/http/index.js'
import { joinCluster } from '../../../../lib/index.js'
import '../../../support/children.js'
import { until } from '../../../support/until.js'
import { NOTHING, keysOf, outcomeOf } from '../requests.js'

async function startMembers(t: Test, extraRings: number) {
  const cluster = await joinCluster({ id: 'caller', bind: '127.0.0.1:0' })
  t.teardown(() => cluster.close())
  const ring = cluster.on('fault', () => {}).ring('jobs', { slots: 16 })
  // Without a handler, the caller would receive its share of the slots only during the test.
  ring.handle('unused', () => NOTHING)
  const args = [cluster.self.endpoint, String(extraRings)]
  const child = fork('test/cluster/rings/routing/hanging-member.js', args, { execArgv: [] })
  t.teardown(() => child.kill('SIGKILL'))
  await once(child, 'message')
  await until(() => keysOf(ring, 'hung', 1).length > 0)
  await ring.settled()
  return { cluster, ring, child }
}

t.jobs = 3
// A long ring list does not fit into the metadata, so the hung member announces no rings instead.
for (const extraRings of [0, 20]) {
  t.test(
    `only sent writes stay with a blocked owner that has ${extraRings} other rings`,
    async (t) => {
      const { cluster, ring, child } = await startMembers(t, extraRings)
      ring.handle('who', () => Buffer.from(cluster.id))
      ring.handle('save', () => Buffer.from(cluster.id), { exclusive: true, idempotent: true })
      const keyOf = ({ headers }: Request) => headers.get('key')
      const serve = fetchOnRing(
        ring,
        { keyOf, idempotent: () => true },
        () => new Response(cluster.id),
      )
      const [key, ...keys] = keysOf(ring, 'hung', 5)
      const ask = (idempotent: boolean): Promise<string> =>
        ring
          .forward('who', key, NOTHING, { idempotent, timeoutMs: 20_000 })
          .then(String, ({ code }) => code)
      t.equal(await ask(true), 'hung')
      child.send(50_000)
      await once(child, 'message')
      const sent = ask(true)
      const saved = outcomeOf(ring.forward('save', keys[3], NOTHING, { timeoutMs: 10_000 }))
      const statuses = ['GET', 'PUT', 'DELETE'].map(async (method, at) => {
        return (await serve(new Request('http://jobs/', { method, headers: { key: keys[at] } })))
          .status
      })
      await until(() => cluster.member('hung').rings.every(({ hanging }) => hanging))
      if (extraRings === 0)
        t.equal(await ask(false), 'caller', 'a new request waits for the next owner')
      t.equal(await sent, 'caller')
      t.same(await Promise.all([...statuses, saved]), [200, 504, 504, 'DEADLINE'])
      t.not(cluster.member('hung').state, 'faulty')
    },
  )
}

t.test('a proxied GET that blocks its owner for 8.5 s runs once', async (t) => {
  const { ring } = await startMembers(t, 0)
  const [key] = keysOf(ring, 'hung', 1)
  const options = { keyOf: pathPart(1), timeoutMs: 60_000 }
  const server = createServer(
    httpOnRing(ring, options, (_request, response) => response.end('caller')),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const response = fetch(`http://127.0.0.1:${server.address().port}/${key}`)
  await until(() => ring.owns(key))
  t.equal(await (await response).text(), 'hung')
})
