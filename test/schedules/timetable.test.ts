import * as fc from 'fast-check'
import t from 'tap'
import { schedule } from '../../lib/schedules/index.js'
import { changeTiming, takeDueTime } from '../../lib/schedules/timetable.js'
import { checkTiming, latestTime, nextTime } from '../../lib/schedules/timing.js'
import { memoryStore } from '../../lib/entities/index.js'
import { withMembers } from '../entities/members.js'

const HOUR_MS = 3_600_000
const timingOf = (expression, timezone = 'UTC', missed = 'all') => ({
  expression,
  timezone,
  missed,
})

function timesOf(timing, from, until) {
  const times = []
  for (let time = nextTime(timing, from); time <= until; time = nextTime(timing, time))
    times.push(time)
  return times
}

t.test('fixed times run once on both days of a change of daylight saving time', async (t) => {
  for (const [timezone, ...changes] of [
    ['Europe/Berlin', '2027-03-28T01:00Z', '2027-10-31T01:00Z'],
    ['America/New_York', '2027-03-14T07:00Z', '2027-11-07T06:00Z'],
    ['America/Santiago', '2027-09-05T04:00Z', '2027-04-04T03:00Z'],
    ['Australia/Lord_Howe', '2027-10-02T15:30Z', '2027-04-03T15:00Z'],
  ]) {
    const dayOf = new Intl.DateTimeFormat('en', { timeZone: timezone }).format
    for (const change of changes.map(Date.parse)) {
      for (const time of ['0 0', '30 1', '0 2', '15 2', '30 23', '15 2,14']) {
        const timing = timingOf(`${time} * * *`, timezone)
        const times = timesOf(timing, change - 72 * HOUR_MS, change + 72 * HOUR_MS)
        const count = (hours) =>
          times.filter((one) => dayOf(one) === dayOf(change + hours * HOUR_MS)).length
        const expected = time.split(',').length
        t.same(
          [-12, 12].map(count),
          [expected, expected],
          `${time} in ${timezone} around ${dayOf(change)}`,
        )
        // A schedule can be created, or its timing changed, within the hour that is missing or repeated.
        const starts = [-70, -10, 0, 10, 40, 70].map((minutes) => change + minutes * 60_000)
        t.same(
          starts.map((start) => nextTime(timing, start)),
          starts.map((start) => times.find((one) => one > start)),
        )
      }
    }
  }
})

t.test('an interval keeps its pace through both changes', async (t) => {
  for (const change of ['2027-03-28T01:00Z', '2027-10-31T01:00Z'].map(Date.parse)) {
    const timing = timingOf('*/15 * * * *', 'Europe/Berlin')
    t.equal(timesOf(timing, change - 2 * HOUR_MS, change + 2 * HOUR_MS).length, 16)
  }
})

t.test('a plus sign requires both the day of the month and the day of the week', async (t) => {
  const next = nextTime(timingOf('0 0 1-7 * +MON'), Date.parse('2027-01-05T00:00Z'))
  t.equal(next, Date.parse('2027-02-01T00:00Z'))
})

t.test('the latest of millions of missed times is found without visiting them', async (t) => {
  const [first, until] = ['2027-01-01T00:00Z', '2037-06-05T04:03:02.500Z'].map(Date.parse)
  t.equal(latestTime(timingOf('* * * * * *'), first, until), until - 500)
  t.equal(latestTime(timingOf('@monthly'), first, until), Date.parse('2037-06-01T00:00Z'))
  t.equal(latestTime(timingOf('@monthly'), first, first), first)
})

t.test('the latest missed time is found if a long gap follows it', async (t) => {
  const [first, until] = ['2027-01-01T00:00Z', '2027-12-31T00:00Z'].map(Date.parse)
  t.equal(latestTime(timingOf('0 0 1-3 1 *'), first, until), Date.parse('2027-01-03T00:00Z'))
})

t.test('a timetable agrees with a list of all due times, however its timing changes', async (t) => {
  const step = fc.record({
    ms: fc.oneof(fc.constantFrom(0, 1_000, 2_000), fc.nat(20_000)),
    period: fc.option(fc.constantFrom(1, 2, 5, 30), { freq: 2 }),
  })
  const check = (missed, steps) => {
    const every = (period) => timingOf(`*/${period} * * * * *`, 'UTC', missed)
    let [now, current] = [1_800_000_000_000, 2]
    const table = { cursor: now, earlier: [], timing: every(current) }
    const due = []
    for (const { ms, period } of steps) {
      const first = Math.floor(now / 1_000) + 1
      now += ms
      for (let second = first; 1_000 * second <= now; second++)
        if (second % current === 0) due.push(1_000 * second)
      if (period !== null) changeTiming(table, every((current = period)), now)
      else if (takeDueTime(table, now) !== (missed === 'all' ? due.shift() : due.splice(0).at(-1)))
        return false
    }
    return true
  }
  const property = fc.property(fc.constantFrom('all', 'latest'), fc.array(step), check)
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }))
})

t.test('a mistake is rejected when the schedule is declared', async (t) => {
  await withMembers(1, async ({ clusters: [cluster] }, world) => {
    const store = memoryStore()
    const declare = (name, expression, options = {}, job: any = String) =>
      world.node(0).run(() => schedule(cluster, name, expression, job, { store, ...options }))
    declare('first', '@daily')
    for (const [mistake, message] of [
      [() => declare('first', '@daily'), /"first" is already declared/],
      [() => declare('a/b', '@daily'), /expected a name/],
      [() => declare('a', '@daily', {}, 'job.js'), /expected a function/],
      [() => declare('a', '* * * *'), /expected a cron expression/],
      [() => declare('a', '61 * * * *'), /expected a cron expression/],
      [() => declare('a', '0 0 0 1 1 * 2099'), /expected a cron expression/],
      [() => declare('a', '2099-01-01T00:00:00'), /expected a cron expression/],
      [() => declare('a', undefined), /expected a cron expression/],
      [() => declare('a', '0 0 30 2 *'), /whose date exists/],
      [() => declare('a', '0 0 1-7 * MON'), /is ambiguous.*\+MON/],
      [() => declare('a', '@daily', { timezone: 'Berlin' }), /expected a timezone/],
      [() => declare('a', '30 23 * * *', { timezone: 'America/Nuuk' }), /choose another hour/],
      [() => declare('a', '@daily', { timeZone: 'UTC' }), /did you mean timezone/],
      [() => declare('a', '@daily', { missed: 'none' }), /missed/],
      [() => declare('a', '@daily', { store: undefined }), /the option store is missing/],
      [() => schedule(cluster, 'a', '@daily', String, undefined), /the option store is missing/],
      [() => declare('a', '@daily', { store: memoryStore() }), /uses another store/],
    ]) {
      t.throws(mistake, { code: 'BAD_OPTION', message })
    }
    t.doesNotThrow(() => declare('a', '30 * * * *', { timezone: 'America/Nuuk' }))
    t.doesNotThrow(() => declare('b', '0 0 1-7 * +MON'))
    t.doesNotThrow(() => declare('c', '0 0 * * MON'))
  })
})

t.test(
  'an expression of AWS or Quartz is rejected with the edits that keep its meaning',
  async (t) => {
    const message = /remove any year .* replace \? with \*, .* as names \(1 is SUN in AWS/
    // The search starts on a Monday.
    const from = Date.parse('2027-01-04T00:00Z')
    for (const [expression, edited, first] of [
      ['0 12 * * ? *', '0 12 * * *', '01-04T12:00'],
      ['0 8 1 * ? *', '0 8 1 * *', '02-01T08:00'],
      ['0 18 ? * MON-FRI *', '0 18 * * MON-FRI', '01-04T18:00'],
      ['0 12 ? * 2 *', '0 12 * * MON', '01-04T12:00'],
      ['0 12 ? * 2', '0 12 * * MON', '01-04T12:00'],
      ['0 0 12 * * ? 2027', '0 0 12 * * *', '01-04T12:00'],
      [' 0 0 9 ?\t* 2-6 ', '0 0 9 * * MON-FRI', '01-04T09:00'],
      ['0 0 6 ? * SAT,1', '0 0 6 * * SAT,SUN', '01-09T06:00'],
      ['0 15 10 ? * 6L', '0 15 10 * * FRIL', '01-29T10:15'],
      ['0 15 10 ? * 6#3', '0 15 10 * * FRI#3', '01-15T10:15'],
      ['? 9 * * *', '* 9 * * *', '01-04T09:00'],
    ]) {
      const check = () => checkTiming('job', timingOf(expression))
      t.throws(check, { code: 'BAD_OPTION', message }, expression)
      checkTiming('job', timingOf(edited))
      t.equal(nextTime(timingOf(edited), from), Date.parse(`2027-${first}Z`), edited)
    }
  },
)

t.test('a question mark is accepted if the expression has one meaning everywhere', async (t) => {
  for (const days of ['* * ?', 'L * ?', '? * *', '? * MON-FRI', '? * FRI#3', '? * */2'])
    for (const time of ['0 9', '0 0 9'])
      t.doesNotThrow(() => checkTiming('job', timingOf(`${time} ${days}`)), `${time} ${days}`)
})

t.test('an abbreviated time zone is rejected, unless it is UTC or GMT', async (t) => {
  const check = (timezone) => () => checkTiming('job', timingOf('0 9 * * *', timezone))
  for (const timezone of ['BST', 'ast', 'NST', 'IST', 'EST', 'CET', 'CEST', 'PDT'])
    t.throws(check(timezone), { code: 'BAD_OPTION', message: /'Europe\/Berlin'/ }, timezone)
  for (const timezone of ['UTC', 'utc', 'GMT', 'Etc/UTC', 'Europe/London', 'Japan'])
    t.doesNotThrow(check(timezone), timezone)
})
