import { BatchQueue, type WakeRange } from '../batching/index.js'
import type { Query } from './query.js'

type ResultRows = Awaited<ReturnType<Query>>['rows']

/** Before version 17, PostgreSQL examines every revealed type for each range. This many pairs take about 2 ms. */
const MAX_TYPE_RANGE_PAIRS = 5_000

/** Requests one page of the due rows of a type. */
export interface DueRequest {
  readonly type: string
  readonly ranges: readonly WakeRange[]
  /** The page starts after this key, among the rows that have the first time of the first range. */
  readonly after: string
  readonly limit: number
  readonly statement: DueStatement
  /** Runs the statement, with `type` as its first parameter. */
  readonly run: (values: readonly unknown[]) => Promise<ResultRows>
}

/**
 * Chooses the form of the statement for one table. The form for partitions works on any table, but its
 * time grows with the square of the number of types, so it is used only until the table proves to be plain.
 */
export class DueStatement {
  text: string
  private readonly plain: string

  constructor(table: string, layout: string) {
    this.text = buildStatement(table, layout, true)
    this.plain = buildStatement(table, layout, false)
  }

  get revealsTypes(): boolean {
    return this.text !== this.plain
  }

  noteResult(rows: ResultRows): void {
    if (rows[0].kind === 'r') this.text = this.plain
  }
}

/**
 * Builds the statement that lists pages for several requests, each of which has several ranges.
 *
 * The statement must follow the index whatever the statistics are. The planner cannot see the innermost
 * limit, so it prefers a plan that starts quickly to a sort of the whole range. It cannot see the sizes
 * of the arrays either, and `$9` limits the rows that it expects, which keeps the estimated cost too low
 * for the server to compile the statement.
 *
 * The server locks every partition that the planner cannot exclude, so `mayHavePartitions` reveals the types.
 * The planner may then expect a single row, for which a sort looks free. It expects ten rows from `unnest`,
 * although that call returns one, and so it still prefers the plan that starts quickly.
 */
function buildStatement(table: string, layout: string, mayHavePartitions: boolean): string {
  const [kind, multiplier, ownTypes] = mayHavePartitions
    ? [
        `(select relkind::text from pg_catalog.pg_class where oid = '${table}'::regclass) as kind,`,
        ', unnest((select array[0]))',
        'and type = any($1::text || $2::text[])',
      ]
    : ['', '', '']
  return `select layout, ${kind} page.* from (${layout}) as version$ left join (
      select request$.number::int as request, found$.*
      from unnest((select $1::text || $2::text[]), (select $3::text[]), (select $4::int[]),
          (select $5::int[]), (select $6::int[]))
        with ordinality as request$ (type, after, size, head, tail, number),
      lateral (select * from (
        select row$.*
        from unnest(($7::float8[])[head:tail], ($8::float8[])[head:tail])
          with ordinality as range$ (low, high, number),
        lateral (select key, long_key, wake_at${multiplier} from ${table}
          where type = request$.type ${ownTypes} and wake_at <= high
            and (wake_at, key) > (low, case when range$.number = 1 then after else '' end)
          order by wake_at, key limit size) as row$
        order by range$.number limit size) as sized$ limit $9) as found$) as page on true
    order by request, wake_at, key`.replaceAll(/\s+/g, ' ')
}

/** Resolves with the rows of each request. */
export async function listDue(requests: readonly DueRequest[]): Promise<ResultRows[]> {
  const ranges = requests.flatMap((request) => request.ranges)
  if (
    requests[0].statement.revealsTypes &&
    (requests.length - 1) * ranges.length > MAX_TYPE_RANGE_PAIRS
  ) {
    const half = Math.floor(requests.length / 2)
    return [...(await listDue(requests.slice(0, half))), ...(await listDue(requests.slice(half)))]
  }
  const limits = requests.map(({ limit }) => limit)
  let count = 0
  const tails = requests.map((request) => (count += request.ranges.length))
  const rows = await requests[0].run([
    requests.slice(1).map(({ type }) => type),
    requests.map(({ after }) => after),
    limits,
    tails.map((_, at) => (tails[at - 1] ?? 0) + 1),
    tails,
    // Not every client can send an infinite number.
    ranges.map(([from]) => String(from)),
    ranges.map(([, until]) => String(until)),
    Math.max(...limits),
  ])
  const pages = requests.map((): ResultRows[number][] => [])
  for (const row of rows) if (row.request) pages[Number(row.request) - 1].push(row)
  return pages
}

/**
 * Combines the concurrent listings of all types into a few statements, so that the sessions and statements
 * of an idle host do not grow with its types.
 */
export class SharedListings {
  /** A listing of old wake times can be slow, and must not delay the alarms of other types. */
  private readonly queues: Record<'recent' | 'old', BatchQueue<DueRequest, ResultRows>>
  private requests = 0

  constructor(timeoutMs: number) {
    this.queues = {
      recent: new BatchQueue(listDue, timeoutMs),
      old: new BatchQueue(listDue, timeoutMs),
    }
  }

  list(request: DueRequest, isRecent: boolean): Promise<ResultRows> {
    const queue = this.queues[isRecent ? 'recent' : 'old']
    return queue.add(String(this.requests++), request.ranges.length, request)
  }
}
