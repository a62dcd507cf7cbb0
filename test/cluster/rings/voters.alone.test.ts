import t from 'tap'
import { joinCluster } from '../../../lib/index.js'
import { directory, recordReleases, votingNode as node } from './voting-nodes.js'
import { until } from '../../support/until.js'

// Tests replacing the voters of a running ring.

/** The first grant by new voters takes several round trips and writes, which a lease must outlast. */
const lease = { stopAfterMs: 5_000, takeAfterMs: 5_500 }

t.test('no slot loses its owner while voters are replaced', async (t) => {
  const dir = directory(t)
  const first = ['a', 'b', 'c']
  const profile = 'local'
  const a = await node(t, 'a', first, { dir, lease, profile })
  const others = await Promise.all(
    ['b', 'c', 'd'].map((id) => node(t, id, first, { dir, seed: a, lease, profile })),
  )
  const all = [a, ...others]
  await Promise.all(all.map(({ ring }) => ring.settled()))
  const lost = recordReleases(t, all)
  await a.ring.changeVoters(['a', 'b', 'd'])
  const next = ['a', 'b', 'd']
  await until(() => all.every(({ ring }) => String(ring.voters) === String(next)))
  t.same(lost, [])
  // Stop two of the original three voters. The ring keeps working only if the new voters form the
  // quorum.
  const [b, c, d] = others
  await Promise.all([b.cluster.close(), c.cluster.close()])
  await until(() => a.ring.owned.length + d.ring.owned.length === 16)
  // A member that restarts with the old voter list and a new member with the current list must both
  // end up with the current list.
  const again = await node(t, 'c', first, { dir, seed: a, lease, profile })
  const fresh = await node(t, 'e', next, { dir, seed: a, lease, profile })
  await until(() => [again, fresh].every(({ ring }) => String(ring.voters) === String(next)))
  await Promise.all([a, d, again, fresh].map(({ ring }) => ring.settled()))
  // The new member's list is correct from the start, even before the member learns of the change.
  await until(() => fresh.ring.electorate!.epoch > 0)
  t.equal(
    fresh.cluster.ring('jobs', { voters: first }),
    fresh.ring,
    'the voters option is ignored after a change',
  )
  // Concurrent changes from two members are applied one after the other.
  const [one, other] = [
    ['a', 'd', 'c'],
    ['a', 'd', 'e'],
  ]
  await Promise.all([a.ring.changeVoters(one), d.ring.changeVoters(other)])
  await until(() => new Set([a, d, again, fresh].map(({ ring }) => String(ring.voters))).size === 1)
  t.ok([String(one), String(other)].includes(String(a.ring.voters)))
})

t.test('no slot loses its owner when all voters are replaced at once', async (t) => {
  const dir = directory(t)
  const first = ['a', 'b', 'c']
  const a = await node(t, 'a', first, { dir, lease })
  const ids = ['b', 'c', 'd', 'e', 'f']
  const others = await Promise.all(ids.map((id) => node(t, id, first, { dir, seed: a, lease })))
  const all = [a, ...others]
  await Promise.all(all.map(({ ring }) => ring.settled()))
  const lost = recordReleases(t, all)
  await a.ring.changeVoters(['d', 'e', 'f'])
  // Concurrent calls on the same member are applied in order.
  const seen = new Set<string>()
  const changes = [a.ring.changeVoters(['d', 'e', 'a']), a.ring.changeVoters(first)]
  void changes[0].then(() => seen.add(String(a.ring.voters)))
  await Promise.all(changes)
  t.same([...seen], ['d,e,a'])
  t.same(lost, [])
})

t.test('a voter without a snapshot is refused, unlike another member', async (t) => {
  const cluster = await joinCluster({ id: 'a' })
  t.teardown(() => cluster.close())
  const open = (voters) => cluster.ring('jobs', { mode: 'majority', voters })
  t.throws(() => open(['a', 'b', 'c']), {
    code: 'BAD_OPTION',
    message: /voter "a".*snapshot option/,
  })
  t.same(open(['b', 'c', 'd']).voters, ['b', 'c', 'd'])
})

t.test('an invalid or impossible voter change fails with the reason', async (t) => {
  const a = await node(t, 'a', ['a'], { dir: directory(t) })
  await node(t, 'b', ['a'], { seed: a })
  await a.ring.settled()
  await t.rejects(a.ring.changeVoters([]), {
    code: 'BAD_OPTION',
    message: /"jobs": voters.*got \[\]/,
  })
  await t.rejects(a.ring.changeVoters(['x'.repeat(401)]), {
    message: /at most 400 bytes in total, got 401/,
  })
  await t.rejects(a.ring.changeVoters(['b'], { timeoutMs: 3_000 }), {
    code: 'DEADLINE',
    message:
      /after 3000 ms waiting for the voters to agree on the new list; set the snapshot option on these voters: b$/,
  })
  t.same(a.ring.voters, ['a'])
  const kept = await node(t, 'k', ['k'], { dir: directory(t) })
  await kept.ring.settled()
  t.same(kept.ring.status.voters, ['k'])
  await t.rejects(kept.ring.changeVoters(['b', 'c'], { timeoutMs: 300 }), {
    message: /after 300 ms waiting for the voters to agree on the new list$/,
  })
  const plain = a.cluster.ring('plain', { slots: 16 })
  t.same(plain.voters, [])
  await t.rejects(plain.changeVoters(['a']), {
    code: 'BAD_OPTION',
    message: /requires mode "majority"/,
  })
})
