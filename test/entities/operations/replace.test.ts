import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { keyOn, withMembers } from '../members.js'

class Counter extends Entity {
  state = 0
  add(amount: number): number {
    return (this.state += amount)
  }
}

t.test('replace overwrites only the state that has been inspected', async (t) => {
  await withMembers(2, async (members) => {
    const [counters, owner] = await members.open('counters', Counter)
    const key = keyOn(owner)
    const add = (amount: number): Promise<number> => counters.get(key).add(amount)
    const replace = (state: number, condition: object): Promise<unknown> => {
      return counters.repair(key, { action: 'replace', state, ...condition })
    }
    await replace(10, {})
    const { revision } = await counters.inspect(key)
    await add(1)
    await t.rejects(replace(20, { revision }), { code: 'STATE_CHANGED', message: /has not taken/ })
    await t.rejects(replace(20, {}), { code: 'BAD_OPTION', message: /revision .* overwrite/ })
    t.equal(await add(0), 11)

    const later = { revision: (await counters.inspect(key)).revision }
    await add(0)
    await replace(20, later)
    t.equal(await add(0), 20, 'a call that keeps the state keeps the revision')
    await replace(30, { revision, overwrite: true })
    t.equal(await add(0), 30)

    const deleted = { revision: (await counters.inspect(key)).revision }
    await counters.repair(key, { action: 'delete' })
    await t.rejects(replace(40, deleted), { code: 'STATE_CHANGED' })
    for (const wrong of [{ revision: 1 }, { overwrite: 'yes' }])
      await t.rejects(replace(40, wrong), { code: 'BAD_OPTION', message: /expected/ })
  })
})
