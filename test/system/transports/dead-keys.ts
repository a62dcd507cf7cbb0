// Checks that new members join promptly after 50 real crashes: `npm run test:soak -- swarm-crashes`.
// The short form is in test/adapters/hyperswarm/hyperswarm.real.test.ts.
import t from 'tap'
import { withoutNamespaces } from '../../support/namespace.js'
import { rounds } from '../../support/rounds.js'
import { until } from '../../support/until.js'
import { untilAgreed } from './views.js'
import { PrivateInternet } from './private-internet.js'

const CRASHES = rounds(50, 3)

for (const hasRandomKey of [false, true]) {
  const keys = hasRandomKey ? 'random keys' : 'a stable seed'
  t.test(
    `no new member owns a slot alone after ${CRASHES} crashes with ${keys}`,
    { skip: withoutNamespaces(), timeout: 1_800_000 },
    async (t) => {
      const network = new PrivateInternet(t, 'swarm')
      await network.startDht()
      const running = [network.startMember(0), network.startMember(1)]
      await untilAgreed(running)
      for (let crash = 0; crash < CRASHES; crash++) {
        const crashing = network.startMember(2, { hasRandomKey })
        await until(async () => (await crashing.run('view')).size > 1)
        await crashing.kill()
      }
      await untilAgreed(running)
      for (let join = 0; join < rounds(6, 1); join++) {
        const joining = network.startMember(2, { id: `new${join}` })
        const ms = await untilAgreed([...running, joining])
        t.equal((await joining.run('seen')).ownedAlone, 0, `a new process joined after ${ms} ms`)
        await joining.run('leave')
      }
    },
  )
}
