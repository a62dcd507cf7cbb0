import t from 'tap'
import { Completion, promised } from '../../lib/runtime/index.js'

function record() {
  const outcomes: unknown[] = []
  const done = Completion.of(
    (value) => outcomes.push(value),
    (error) => outcomes.push(`rejected: ${error.message}`),
  )
  return { done, outcomes }
}

const fail = () => {
  throw new Error('a bug')
}

t.test('a completion rejects a second outcome', async (t) => {
  for (const first of ['resolve', 'reject']) {
    for (const second of ['resolve', 'reject']) {
      const { done, outcomes } = record()
      done[first](new Error('first'))
      t.throws(() => done[second](new Error('second')), /to complete once/)
      t.equal(outcomes.length, 1)
    }
  }
})

t.test('a thrown error is the outcome, unless the operation already has one', async (t) => {
  const [early, late] = [record(), record()]
  early.done.guard(fail)
  t.throws(() => late.done.guard(() => fail(late.done.resolve(1))), /a bug/)
  t.same([early.outcomes, late.outcomes], [['rejected: a bug'], [1]])
})

t.test('a result is passed on immediately, and a promise after one microtask', async (t) => {
  const records = [() => 1, fail, async () => 2, async () => fail()].map((work) => {
    const { done, outcomes } = record()
    done.follow(work)
    return outcomes
  })
  t.same(records, [[1], ['rejected: a bug'], [], []])
  await undefined
  t.same(records.slice(2), [[2], ['rejected: a bug']])
})

t.test('a promised value is copied before the operation continues', async (t) => {
  const reused = [1]
  const start = (done) => {
    done.resolve(reused)
    reused[0] = 2
  }
  t.same(await promised(start, (value) => [...value]), [1])
  await t.rejects(promised(fail), /a bug/)
})
