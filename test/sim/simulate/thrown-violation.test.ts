import t from 'tap'
import { describeThrown } from '../../../sim/simulate/thrown-violation.js'

t.test('a thrown value blames a node only if that node has failed with it', async (t) => {
  const error = new Error('out of stock')
  const observerOf = (thrown: unknown, failure?: object): number =>
    describeThrown(thrown, { now: 5, failure } as never).observer
  t.equal(observerOf(error, { error, node: 2 }), 2)
  t.equal(observerOf(error, { error: new Error('another'), node: 2 }), -1)
  t.equal(observerOf(error, { error }), -1, 'the test function has failed')
  t.equal(observerOf(undefined), -1, 'a rejection without a reason')
})
