import t from 'tap'
import { type Entities, Entity } from '../../../lib/entities/index.js'
import { errorOf, sleep, withMembers } from '../members.js'

type Method = 'add' | 'double' | 'addThrough' | 'doubleThrough'
let amounts: number[] = []

class Account extends Entity<{ accounts: Entities<Account> }> {
  state = { total: 0, result: 0 }
  add(amount: number): number {
    return (this.state.total += amount)
  }
  double(amount: number): number {
    return 2 * amount
  }
  addThrough(amount: number): Promise<number> {
    return this.env.accounts.get('bank').add(amount)
  }
  doubleThrough(amount: number): Promise<number> {
    return this.env.accounts.get('bank').double(amount)
  }
  /** Each run passes the next amount. */
  async call(method: Method): Promise<number> {
    const receiver = this.env.accounts.get(method.endsWith('Through') ? 'desk' : 'bank')
    return (this.state.result = await receiver[method](amounts.shift()!))
  }
  remind(): void {
    this.setAlarm(Date.now())
  }
  async alarm(): Promise<void> {
    await this.call('addThrough')
  }
}

/** Fails the commit of each run of "ann" except the last. */
function withRuns(all: number[], body: (accounts: Entities<Account>) => Promise<void>) {
  return withMembers(1, async (members) => {
    const [accounts] = await members.open('accounts', Account)
    amounts = all
    members.intercept.commit = (real, key, _, row) => {
      const isRepeated = key === 'ann' && /"result":[1-9]/.test(row?.data ?? '') && all.length > 0
      return isRepeated ? Promise.reject(new Error('reset')) : real()
    }
    await body(accounts)
  })
}

for (const suffix of ['', 'Through'] as const) {
  const path = suffix ? 'through another entity' : 'directly'

  t.test(`a change that is made ${path} answers only equal arguments`, async (t) => {
    await withRuns([10, 10], async (accounts) => {
      t.equal(await accounts.get('ann').call(`add${suffix}`), 10)
      t.equal(await accounts.get('bank').add(0), 10)
    })
    await withRuns([10, 100], async (accounts) => {
      const error = await errorOf(accounts.get('ann').call(`add${suffix}`))
      t.match(error, { code: 'CALL_LOST', message: /has made it with other arguments/ })
      t.equal(await accounts.get('bank').add(0), 10)
    })
  })

  t.test(`a read that is made ${path} runs again with other arguments`, async (t) => {
    await withRuns([10, 100], async (accounts) => {
      t.equal(await accounts.get('ann').call(`double${suffix}`), 200)
    })
  })
}

t.test('a repeated alarm receives the result of its original change', async (t) => {
  await withRuns([10, 100], async (accounts) => {
    await accounts.get('ann').remind()
    await sleep(10_000)
    const { alarm, state } = await accounts.inspect('ann')
    t.same([alarm, state, amounts], [undefined, { total: 0, result: 10 }, []])
    t.equal(await accounts.get('bank').add(0), 10)
  })
})
