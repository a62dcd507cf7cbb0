import t from 'tap'
import { JobLedger } from '../../../entities/queues/job-ledger.js'

/** Returns a ledger of three accepted jobs, of which the first two have run. */
function afterTwoJobs(): JobLedger {
  const ledger = Object.assign(new JobLedger('key'), { accepted: 3 })
  ledger.started(0, 'a', 2, false)()
  ledger.started(1, 'b', 1, false)()
  return ledger
}

t.test('the ledger accepts what a fault may cause', async (t) => {
  const ledger = afterTwoJobs()
  t.doesNotThrow(() => ledger.started(1, 'b', 2, true), 'the current job repeats')
  t.doesNotThrow(() => ledger.started(0, 'a', 1, true), 'an abandoned attempt starts late')
})

t.test('the ledger rejects a wrong order, a repetition, a second id and a loss', async (t) => {
  t.throws(() => afterTwoJobs().started(3, 'd', 1, true), /has overtaken/)
  t.throws(() => afterTwoJobs().started(0, 'a', 3, true), /after a later job/)
  t.throws(() => afterTwoJobs().started(1, 'b', 2, false), /without a fault/)
  t.throws(() => afterTwoJobs().started(1, 'other', 2, true), /two ids/)
  t.throws(() => afterTwoJobs().started(-1, 'c', 1, true), /rolled back/)
  t.throws(() => afterTwoJobs().audit(), /2 jobs of key have run instead of 3/)
  const ledger = afterTwoJobs()
  ledger.started(2, 'c', 1, false)
  t.throws(() => ledger.started(3, 'd', 1, false), /has overtaken/, 'the predecessor is running')
})

t.test('replayed jobs must keep their ids and their order', async (t) => {
  const ledger = afterTwoJobs()
  ledger.started(2, 'c', 1, false)()
  ledger.expectReplay([0, 2])
  t.throws(() => ledger.started(2, 'c', 1, false), /has overtaken/)
  ledger.started(0, 'a', 1, false)()
  t.throws(() => ledger.started(2, 'other', 1, false), /two ids/)
})
