import t from 'tap'
import { Entity, type EntityStore } from '../../../../lib/entities/index.js'
import { sleep, withMembers } from '../../members.js'
import { RewindingDatabase } from './rewinding-database.js'

class Account extends Entity<any> {
  state: string[] = []
  tell(key: string): void {
    ;(this.send(this.env.accounts, key) as any).book()
  }
  async book(): Promise<void> {
    await sleep(500)
    await this.env.accounts.get('ledger').add(this.key)
  }
  add(entry: string): void {
    this.state.push(entry)
  }
  read(): string[] {
    return this.state
  }
}

t.test('a nested call that spans a restore does not make a restored message fail', (t) => {
  return withMembers(1, async (members, world) => {
    const database = new RewindingDatabase(world)
    let restoresTo: number | undefined
    const open: EntityStore['open'] = (context) => {
      const table = database.connect(true).open(context)
      const commit: typeof table.commit = async (key, ...rest) => {
        if (key !== 'ledger' || restoresTo === undefined) return table.commit(key, ...rest)
        database.rewind(restoresTo)
        restoresTo = undefined
        throw new Error('the database is failing over')
      }
      return { ...table, commit }
    }
    const [accounts] = await members.open('accounts', Account, { store: { shared: true, open } })
    await world.sleep(7_000)
    await accounts.get('first sender').tell('restored')
    const sentAt = world.now
    // The floors of the next message have passed the first message.
    await world.sleep(10_000)
    await accounts.get('second sender').tell('lost')
    restoresTo = sentAt
    await world.sleep(30_000)
    t.equal(restoresTo, undefined, 'the database has gone back')
    t.ok((await accounts.get('ledger').read()).includes('restored'))
    t.same((await accounts.inspect('restored')).dropped ?? [], [])
  })
})
