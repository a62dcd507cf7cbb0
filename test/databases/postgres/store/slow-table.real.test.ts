import pg from 'pg'
import t from 'tap'
import { postgresStore } from '../../../../lib/databases/postgres/index.js'
import { Entity, entities } from '../../../../lib/entities/index.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { cluster } from '../../../support/real-cluster.js'
import { isFullSize } from '../../../support/soak.js'
import { sleep } from '../../../entities/members.js'

// The short form scales the store's timeout and the periods down together.
const [timeoutMs, PERIOD_MS] = isFullSize ? [undefined, 10_000] : [1_500, 3_000]
const ROWS_PER_SECOND = 50
/** Each of three members has two batches of loads, two batches of commits, and a poll in flight. */
const MAX_STATEMENTS = 15
/** The lock makes the statements take turns, so that more connections add no capacity. */
const TRIGGER = `
  CREATE FUNCTION slowly() RETURNS trigger AS $$ BEGIN
    PERFORM pg_advisory_xact_lock(1), pg_sleep(${1 / ROWS_PER_SECOND});
    RETURN NEW;
  END $$ LANGUAGE plpgsql;
  CREATE TRIGGER slowly BEFORE INSERT ON gyre_entities FOR EACH ROW EXECUTE FUNCTION slowly()`
const RUNNING = `SELECT count(*)::int - 1 AS count FROM pg_stat_activity WHERE state = 'active'`

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
}

t.test(
  'calls keep succeeding while a slow table receives twice its capacity',
  { skip: noPostgres },
  async (t) => {
    const server = await startPostgres()
    const pool = new pg.Pool({ connectionString: server.url, max: 90 }).on('error', () => {})
    t.teardown(() => server.stop().then(() => pool.end()))
    const types = (await cluster(t, 3)).map((member) => {
      member.on('fault', () => {})
      const store = postgresStore({ query: (text, values) => pool.query(text, values), timeoutMs })
      return entities(member, 'counters', Counter, { store })
    })
    await Promise.all(types.map(({ ring }) => ring.settled()))
    await types[0].get('first').add()
    await pool.query(TRIGGER)

    let [keys, successes, mostStatements] = [0, 0, 0]
    for (const load of isFullSize ? [2, 2, 2, 2, 0.4, 0.4, 0.4] : [2, 2, 2, 0.4]) {
      const [startedAt, firstKey] = [performance.now(), keys]
      for (successes = 0; performance.now() < startedAt + PERIOD_MS; await sleep(50)) {
        const due = firstKey + (load * ROWS_PER_SECOND * (performance.now() - startedAt)) / 1_000
        while (keys < due)
          types[keys % 3]
            .get(`${keys++}`)
            .add()
            .then(
              () => successes++,
              () => {},
            )
        mostStatements = Math.max(mostStatements, (await pool.query(RUNNING)).rows[0].count)
      }
      // The short form shares the machine with other tests, so it demands only progress.
      const least = isFullSize ? (0.7 * Math.min(1, load) * ROWS_PER_SECOND * PERIOD_MS) / 1_000 : 1
      t.ok(successes >= least, `${successes} calls have succeeded at ${load} times the capacity`)
    }
    t.ok(mostStatements <= MAX_STATEMENTS, `at most ${mostStatements} statements ran at once`)
  },
)
