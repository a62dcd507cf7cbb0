import t from 'tap'
import * as core from '../../../../lib/membership/core/index.js'
import { RoundTripTable } from '../../../../lib/membership/core/time/round-trip-table.js'

const [A, B, C] = [1, 2, 3] as core.MemberIndex[]

/** Returns a table that has measured a near member, and a function that adds round trips to it. */
function tableOf(options: core.EngineOptions = core.PROFILES.lan) {
  const table = new RoundTripTable(options)
  let now = 0
  const measure = (member: core.MemberIndex, ...samples: number[]): number => {
    for (const ms of samples) {
      table.doubted = core.NO_MEMBER
      now += ms
      table.record(now, member, now - ms)
    }
    return table.of(member)
  }
  measure(C, 1)
  return { table, measure }
}

t.test('a long round trip applies to other members only after it has been confirmed', async (t) => {
  const { table, measure } = tableOf()
  t.equal(measure(A, 20), 0, 'a near member needs no longer timeouts')
  t.equal(measure(A, 300), 300)
  t.same([table.doubted, table.of(B)], [A, 0])
  t.equal(measure(A, 300), 300)
  t.same([table.doubted, table.of(B)], [core.NO_MEMBER, 300])
  t.equal(measure(B, 1), 0, 'a measured member has its own estimate')
})

t.test('one slow peer changes the estimate of no other member', async (t) => {
  const { table, measure } = tableOf()
  const [unmeasured, ...others] = [4, 5, 6, 7] as core.MemberIndex[]
  measure(A, 800, 800)
  t.same([table.of(C), table.of(unmeasured)], [0, 800], 'half of the measured members are distant')
  for (const member of others) measure(member, 50, 50)
  t.same([table.of(C), table.of(unmeasured), table.of(core.NO_MEMBER)], [0, 50, 800])
})

t.test('the first round trip of a new process applies to all members', async (t) => {
  const table = new RoundTripTable(core.PROFILES.lan)
  table.record(300, A, 0)
  t.same([table.doubted, table.of(B)], [A, 300])
  table.record(301, A, 300)
  t.same([table.of(A), table.of(B)], [0, 0])
})

t.test('the late responses of a paused member do not make it distant', async (t) => {
  const { table, measure } = tableOf()
  t.equal(measure(A, 900, 1), 0)
  t.equal(measure(A, 1_001, 60_000), 0, 'round trips of more than a second are ignored')
  table.record(100_000, B, 99_100)
  table.record(100_000, B, 99_600)
  t.equal(table.farthestMs, 0, 'two pings that waited for the same pause count once')
  t.equal(measure(A, 100, 100, 900), 150, 'one pause adds at most half of the estimate')
  t.equal(table.doubted, A)
})

t.test('an estimate follows jitter, a sudden rise and a sudden fall', async (t) => {
  const { table, measure } = tableOf()
  t.equal(measure(A, 100, 130, 110), 130)
  t.equal(measure(A, 600, 600), 600)
  t.equal(measure(A, 100, 100), 100)
  t.equal(measure(A, 1), 0)
  t.equal(table.farthestMs, 0)
})

t.test('distant members are measured again when all recent round trips are short', async (t) => {
  const { table, measure } = tableOf()
  measure(A, 300, 300)
  measure(B, 200, 200)
  measure(C, ...Array<number>(15).fill(1))
  t.same([table.doubted, table.farthestMs], [core.NO_MEMBER, 200])
  measure(C, 1)
  t.same([table.doubted, table.farthestMs], [A, 0])
  measure(C, 1)
  t.equal(table.doubted, B)
})

t.test('each estimate that proves too high causes the next one to be checked', async (t) => {
  const { table, measure } = tableOf()
  for (const member of [A, B, C]) measure(member, 300, 300)
  measure(A, 1)
  t.same([table.doubted, table.isRecovering], [B, true])
  measure(B, 300)
  t.same([table.doubted, table.isRecovering], [core.NO_MEMBER, false], 'a distant member stops it')
})

t.test('a forgotten member leaves no estimate behind', async (t) => {
  const { table, measure } = tableOf()
  measure(A, 300, 300)
  measure(B, 200)
  table.forget(B)
  t.same([table.doubted, table.isDistant(B), table.farthestMs], [core.NO_MEMBER, false, 300])
  table.forget(A)
  table.forget(C)
  t.equal(table.of(A), 0)
})

t.test('an explicit option keeps its timeout, while the other timeouts still adapt', async (t) => {
  const options = core.protocolOptions('lan', { relayBudgetMs: 100, suspicionMult: undefined })
  const { table } = tableOf(options)
  t.equal(table.extraMs('relayBudgetMs', 100, 300), 0)
  t.equal(table.extraMs('probeTimeoutMs', 150, 300), 300)
  t.equal(table.extraMs('suspicionMult', 2_000, 300), 0, 'a timeout that is long enough stays')
  t.equal(table.extraMs('suspicionMult', 2_000, 600), 400)
  t.equal(core.protocolOptions('lan', options).periodMs, 500, 'a result is valid as overrides')
  const { measure } = tableOf(core.protocolOptions('lan', { adaptiveTimeout: false }))
  t.equal(measure(A, 300, 300), 0)
})
