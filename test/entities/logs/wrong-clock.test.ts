import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { keyOn, withMembers } from '../members.js'

class Wallet extends Entity {
  state = 0
  charge() {
    return ++this.state
  }
}

t.test('a host whose clock is two days ahead forgets no call id', (t) =>
  withMembers(3, async (members, world) => {
    const wallets = await members.open('wallets', Wallet)
    const key = keyOn(wallets[2])
    const charge = () => wallets[0].get(key, { callId: 'bill' }).charge()
    await charge()
    world.stepClock(2, 2 * 86_400)
    t.equal(await charge(), 1)
    await world.sleep(15_000)
    t.equal(await charge(), 1)
    for (const index of [0, 1]) world.stepClock(index, 2 * 86_400)
    await world.sleep(15_000)
    t.equal(await charge(), 2, 'the id expires once the other hosts agree')
  }),
)
