import { fork } from 'node:child_process'
import { once } from 'node:events'
import t from 'tap'
import { joinCluster } from '../../../../lib/index.js'
import '../../../support/children.js'
import { until } from '../../../support/until.js'
import { NOTHING, keysOf } from '../requests.js'

t.jobs = 2
// A long ring list does not fit into the metadata, so the hung member announces no rings instead.
for (const extraRings of [0, 20]) {
  t.test(`requests leave a blocked owner that has ${extraRings} other rings`, async (t) => {
    const cluster = await joinCluster({ id: 'caller', bind: '127.0.0.1:0' })
    t.teardown(() => cluster.close())
    const ring = cluster.on('fault', () => {}).ring('jobs', { slots: 16 })
    ring.handle('who', () => Buffer.from(cluster.id))
    const args = [cluster.self.endpoint, String(extraRings)]
    const child = fork('test/cluster/rings/routing/hanging-member.js', args, { execArgv: [] })
    t.teardown(() => child.kill('SIGKILL'))
    await once(child, 'message')
    await until(() => keysOf(ring, 'hung', 1).length > 0)
    await ring.settled()
    const [key] = keysOf(ring, 'hung', 1)
    const ask = (idempotent: boolean): Promise<string> =>
      ring
        .forward('who', key, NOTHING, { idempotent, timeoutMs: 20_000 })
        .then(String, ({ code }) => code)
    t.equal(await ask(true), 'hung')
    child.send(50_000)
    await once(child, 'message')
    const sent = ask(true)
    await until(() => cluster.member('hung').rings.every(({ hanging }) => hanging))
    if (extraRings === 0)
      t.equal(await ask(false), 'caller', 'a new request waits for the next owner')
    t.equal(await sent, 'caller')
    t.not(cluster.member('hung').state, 'faulty')
  })
}
