import t from 'tap'
import { PlaintextPeers } from '../../../lib/cluster/messages/plaintext-peers.js'

/** The roster lists one member, and `caller` is the process that sends that member's requests. */
function setUp() {
  const world = { now: 0, member: { instance: 'old', state: 'alive' }, caller: 'old' }
  const peers = new PlaintextPeers({
    runtime: { now: () => world.now },
    roster: { get: () => world.member as never, isLive: () => world.member.state === 'alive' },
    instanceOf: () => world.caller,
  })
  return { world, peers }
}

t.test('a process counts while it is live, and again if it returns from a failure', async (t) => {
  const { world, peers } = setUp()
  t.notOk(peers.exist)
  peers.add('a')
  world.now = 3_600_000
  t.ok(peers.exist)
  world.member.state = 'faulty'
  t.notOk(peers.exist)
  world.member.state = 'alive'
  t.ok(peers.exist)
  world.member.instance = 'new'
  t.notOk(peers.exist, 'a successor must ask for itself')
})

t.test(
  'a process counts for 30 s after its leave, which a later leave does not renew',
  async (t) => {
    const { world, peers } = setUp()
    peers.add('a')
    world.member.state = 'left'
    peers.noteLeave('a')
    world.member = { instance: 'new', state: 'alive' }
    world.now = 29_999
    t.ok(peers.exist)
    world.now = 30_000
    t.notOk(peers.exist)
    world.member.state = 'left'
    peers.noteLeave('a')
    t.notOk(peers.exist)
  },
)

t.test('a process counts although the roster still lists its predecessor', async (t) => {
  const { world, peers } = setUp()
  world.caller = 'new'
  peers.add('a')
  t.ok(peers.exist)
  world.member.instance = 'new'
  world.now = 3_600_000
  t.ok(peers.exist)
})
