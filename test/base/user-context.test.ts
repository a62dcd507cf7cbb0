import t from 'tap'
import { userContext } from '../../lib/base/user-context.js'

// Another test in this process may have loaded gyre/entities, which changes the shared context.
const newContext = () => new (userContext.constructor as new () => typeof userContext)()

t.test('without gyre/entities, leaving the context only runs the work', async (t) => {
  t.equal(
    newContext().leave(() => 7),
    7,
  )
})

t.test('the context of every added copy is left, once', async (t) => {
  const context = newContext()
  const left: string[] = []
  const [a, b] = ['a', 'b'].map((name) => {
    return <T>(work: () => T): T => (left.push(name), work())
  })
  for (const leave of [a, a, b]) context.add(leave)
  t.equal(
    context.leave(() => 7),
    7,
  )
  t.same(left, ['a', 'b'])
})
