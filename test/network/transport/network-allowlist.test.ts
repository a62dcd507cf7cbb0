import t from 'tap'
import { joinCluster } from '../../../lib/index.js'
import { NetworkAllowlist } from '../../../lib/network/transport/index.js'
import { simulate } from '../../../sim/index.js'

t.test('an address matches a network by its prefix', async (t) => {
  const networks = new NetworkAllowlist(['10.1.0.0/16', 'fd00::/8', '192.0.2.7'])
  for (const address of ['10.1.255.1', 'fd12::1', '192.0.2.7']) t.ok(networks.has(address), address)
  for (const address of ['10.2.0.1', 'fe80::1', '192.0.2.8']) t.notOk(networks.has(address))
  t.ok(networks.has('10.1.255.1'), 'a cached address gives the same result')
  const { known } = networks as unknown as { known: Map<string, boolean> }
  for (let i = known.size; i < 65_536; i++) known.set(`${i}`, true)
  t.notOk(networks.has('10.3.0.1'))
  t.equal(known.size, 1, 'the cache is bounded')
  for (const bad of ['10.0.0.0/33', 'host', '', '10.0.0.0/x', 7]) {
    t.throws(() => new NetworkAllowlist([bad as string]), {
      code: 'BAD_OPTION',
      message: /10.0.0.0\/8, got/,
    })
  }
  t.throws(() => new NetworkAllowlist('fe80' as never), { code: 'BAD_OPTION', message: /got fe80/ })
})

t.test('the networks option requires a transport that can filter by address', async (t) => {
  const networks = ['127.0.0.0/8']
  const one = await joinCluster({ networks })
  t.equal(one.members.length, 1)
  await one.close()
  await simulate({ nodes: 1 }, async (world) => {
    await t.rejects(world.join(0, { networks }), { code: 'BAD_OPTION', message: /^networks:/ })
  })
})
