import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { errorOf, sleep, withMembers } from '../members.js'
import { openQueue } from './queues.js'

t.test('an id remembers a nested BUSY to which its method has reacted with a further call', (t) =>
  withMembers(1, async (members, world) => {
    const [jobs] = await openQueue(members, (ms) => sleep(ms), { maxJobs: 1 })
    class Account extends Entity<any> {
      state = 0
      change(amount: number) {
        return (this.state += amount)
      }
      async order() {
        const wallet = this.env.accounts.get('wallet')
        await wallet.change(-5)
        try {
          await jobs.get('a').add(60_000)
        } catch (error) {
          await wallet.change(5)
          throw error
        }
      }
    }
    const [accounts] = await members.open('accounts', Account)
    const order = () => errorOf(accounts.get('shop', { callId: 'order' }).order())
    await jobs.get('a').add(2_000)
    t.match(await order(), { code: 'BUSY' })
    await world.sleep(5_000)
    t.match(await order(), { code: 'BUSY' })
    t.same([await accounts.get('wallet').change(0), (await jobs.get('a').status()).jobs], [0, 0])
  }),
)
