import t from 'tap'
import { Entity, testEntity } from '../../../lib/entities/index.js'

class Cart extends Entity {
  state = {}

  read(): void {}
}

function readAfter(migrate: () => unknown): Promise<void> {
  const migrateFrom = { version: 1, state: {} }
  return testEntity(Cart, { version: 2, migrate, migrateFrom }).stub.read()
}

function throwing(thrown: unknown): () => never {
  return () => {
    throw thrown
  }
}

t.test('an error of migrate names its origin, and keeps its name and code', async (t) => {
  const message = /^no items \(thrown by "migrate" of "Cart" for a state of version 1, /
  const error = Object.assign(new RangeError('no items'), { code: 'EMPTY' })
  await t.rejects(readAfter(throwing(error)), { name: 'RangeError', code: 'EMPTY', message })
  await t.rejects(readAfter(throwing('no items')), { message })
})

t.test('a migrate that is asynchronous or returns nothing gets fitting advice', async (t) => {
  const promise = { code: 'BAD_VALUE', message: /returned a promise; make it synchronous/ }
  await t.rejects(
    readAfter(async () => ({})),
    promise,
  )
  await t.rejects(
    readAfter(() => Promise.reject(new Error('late'))),
    promise,
  )
  await t.rejects(
    readAfter(() => undefined),
    { message: /return the new state from migrate/ },
  )
})
