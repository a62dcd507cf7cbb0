import t from 'tap'
import { simulate } from '../../../sim/index.js'

t.test('a handoff waits until each entered run has ended or thrown', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const rings = (await world.joinAll()).map((cluster) => cluster.ring('leaves', { slots: 1 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const [owner, other] = rings[0].owns('a') ? rings : rings.toReversed()
    const [ends, errors]: [(() => void)[], Error[]] = [[], []]
    const fail = (error: Error): void => void errors.push(error)
    for (const { peers } of [owner, owner, other]) {
      peers.enter('a', { start: (_, end) => void ends.push(end), fail })
    }
    owner.peers.enter('a', { start: () => JSON.parse(''), fail })
    const closed = owner.leave()
    await world.sleep(1_000)
    t.match(errors, [{ name: 'SyntaxError' }, { code: 'NOT_OWNER' }])
    ends[0]()
    ends[0]()
    await world.sleep(1_000)
    t.notOk(other.owns('a'), 'a second call of end does not end another run')
    ends[1]()
    await world.sleep(1_000)
    t.ok(other.owns('a'))
    await closed
  })
})
