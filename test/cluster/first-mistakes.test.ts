import t from 'tap'
import { schedule } from '../../lib/schedules/index.js'
import { httpOnRing } from '../../lib/adapters/http/index.js'
import { cacheOnRing } from '../../lib/cache/index.js'
import { runAdminCommand } from '../../lib/cli/admin/admin-commands.js'
import { resolveSettings } from '../../lib/cluster/joining/cluster-options.js'
import { objectsOnRing } from '../../lib/objects/index.js'
import { observe } from '../../lib/observe/index.js'
import { simulate } from '../../sim/index.js'

t.test('the error for a common first mistake names its remedy', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    for (const [mistake, message, code = 'BAD_OPTION'] of [
      [() => resolveSettings({ port: 7001 }), /"port": use bind/],
      [() => resolveSettings({ hosts: [] }), /"hosts": use seeds/],
      [() => resolveSettings({ seeds: [''] }), /^seeds: .*"api-1:7946", got ""$/, 'BAD_ENDPOINT'],
      [() => cluster.ring('a', { vnodes: 8 }), /placement and points$/],
      [() => cluster.ring('a', { slots: [4] }), /got \[4\]$/],
      [() => observe(Promise.resolve(cluster)), /^observe: .*await joinCluster/],
      [() => observe(cluster, { port: 9700 }), /"port": .*listen/],
      [() => httpOnRing(cluster, { keyOf: String }), /^httpOnRing: expected a ring/],
      [() => cacheOnRing(cluster, { load: String }), /^cacheOnRing: expected a ring/],
      [() => objectsOnRing(cluster, { open: String }), /^objectsOnRing: expected a ring/],
      [() => schedule('0 3 * * *', String), /^schedule: .*await joinCluster/],
    ]) {
      t.throws(mistake, { code, message })
    }
  })
})

t.test('an undefined seed is named, and the other seeds still work', async (t) => {
  const { discovery } = resolveSettings({ seeds: ['127.0.0.1:7946', undefined] })
  t.match(await discovery.find(), {
    endpoints: ['127.0.0.1:7946'],
    failures: [{ code: 'SEEDS_UNREADABLE', message: /seeds\[1\]: .* got undefined$/ }],
  })
})

t.test('gyre forget names everything that it needs, and the alternative in code', async (t) => {
  t.capture(globalThis, 'fetch', () => Promise.reject(new Error('refused')))
  await t.rejects(runAdminCommand('forget', ['a', '--member', 'http://127.0.0.1:1'], {}), {
    code: 'UNREACHABLE',
    message: /observe\(cluster\).*--member.*--token-file.*cluster\.forget/,
  })
})
