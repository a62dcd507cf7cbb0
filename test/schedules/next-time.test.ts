import t from 'tap'
import { nextTime } from '../../lib/schedules/index.js'

const next = (expression, after, timezone?) =>
  new Date(nextTime(expression, { timezone, after: new Date(after) })).toISOString()

t.test('nextTime returns the first later time in the time zone', async (t) => {
  t.equal(next('0 7 * * *', '2027-01-08T06:59:59.999Z'), '2027-01-08T07:00:00.000Z')
  t.equal(next('0 7 * * *', '2027-01-08T07:00Z'), '2027-01-09T07:00:00.000Z')
  t.equal(next('0 7 * * *', '2027-01-08T07:00Z', 'America/New_York'), '2027-01-08T12:00:00.000Z')
  t.equal(next('0 0 29 2 *', '2899-12-31T00:00Z'), '2904-02-29T00:00:00.000Z')
  t.equal(nextTime('* * * * * *', { after: 1_000.5 }), 2_000)
  const now = Date.now()
  t.ok(nextTime('* * * * * *') > now)
})

t.test('a fixed time occurs once on the day on which its hour repeats', async (t) => {
  const first = next('30 2 * * *', '2027-10-30T12:00Z', 'Europe/Berlin')
  t.equal(next('30 2 * * *', first, 'Europe/Berlin'), '2027-11-01T01:30:00.000Z')
})

t.test('nextTime rejects what schedule rejects, and invalid options', async (t) => {
  for (const [expression, options, message] of [
    ['daily', {}, /nextTime: expected a cron expression/],
    ['0 0 31 2 *', {}, /whose date exists/],
    ['0 0 1 * MON', {}, /ambiguous/],
    ['0 0 * * *', { timezone: 'BST' }, /abbreviation/],
    ['0 0 * * *', { after: new Date(NaN) }, /after: expected/],
    ['0 0 * * *', { timezone: 2 }, /expected a timezone/],
    ['0 0 * * *', { timeZone: 'UTC' }, /timeZone/],
  ])
    t.throws(() => nextTime(expression, options), { code: 'BAD_OPTION', message })
})
