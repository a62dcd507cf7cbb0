import t from 'tap'
import { ClusterIdAgreement } from '../../../lib/membership/conversations/cluster-id-agreement.js'

t.test('a changed cluster id is offered to every earlier peer, 16 per second', async (t) => {
  const node = { genesis: 0, replaceGenesis: (genesis) => (node.genesis = genesis) }
  const agreement = new ClusterIdAgreement(node)
  node.genesis = 9
  const peers = Array.from({ length: 20 }, (_, index) => `peer-${index}`)
  for (const peer of peers) agreement.synced(0, peer, 9, false)
  agreement.synced(0, 'founder', 5, false)
  t.equal(node.genesis, 5)
  t.same(agreement.takeOutdatedPeers(1_000), peers.slice(0, 16))
  t.equal(agreement.dueAt, 2_000)
  t.same(agreement.takeOutdatedPeers(2_000), peers.slice(16))
  t.equal(agreement.dueAt, Infinity)
})
