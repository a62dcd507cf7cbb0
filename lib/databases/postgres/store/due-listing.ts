import { BatchQueue, type WakeRange } from '../../batching/index.js'
import { type Query, errorCode } from './query.js'

type ResultRows = Awaited<ReturnType<Query>>['rows']

/** The server examines every revealed type for each request and for each partition. */
const MAX_REVEALED_TYPES = 50
const INSUFFICIENT_PRIVILEGE = '42501'

/** Holds for a row of `pg_class` with a single level of partitions, whose key does not include the type. */
const PARTITIONS_IGNORE_TYPE = `pg_get_partkeydef(oid) not like '%type%' and not exists (
  select from pg_catalog.pg_inherits, pg_catalog.pg_partitioned_table
  where inhparent = pg_class.oid and inhrelid = partrelid)`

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
 * time grows with the square of the number of types, so it is kept only if the types can exclude partitions.
 * A role that cannot read the catalogue uses the plain form.
 */
export class DueStatement {
  private text: string
  private readonly forms: Record<string, string>

  constructor(table: string, layout: string) {
    const selectingForm = (cases: string): string => {
      const form = `select case ${cases} else 'revealing' end
        from pg_catalog.pg_class where oid = '${table}'::regclass`
      return buildStatement(table, `${layout}, (${form}) as form`, true)
    }
    this.text = selectingForm(`relkind when 'r' then 'plain' when 'p' then 'partitioned'`)
    this.forms = {
      plain: buildStatement(table, layout, false),
      revealing: buildStatement(table, layout, true),
      // This is a step of its own, because a server that cannot partition tables would reject the condition.
      partitioned: selectingForm(`when ${PARTITIONS_IGNORE_TYPE} then 'plain'`),
    }
  }

  get revealsTypes(): boolean {
    return this.text !== this.forms.plain
  }

  /** Sends the current form, and chooses the next form from the result. */
  async run(send: (text: string) => Promise<ResultRows>): Promise<ResultRows> {
    const { text, forms } = this
    try {
      const rows = await send(text)
      this.text = forms[String(rows[0].form)] ?? this.text
      return rows
    } catch (error) {
      const readsCatalogue = text !== forms.plain && text !== forms.revealing
      if (!readsCatalogue || errorCode(error) !== INSUFFICIENT_PRIVILEGE) throw error
      // If the table itself is denied, this form fails too, and the choice stays open.
      const rows = await send(forms.plain)
      this.text = forms.plain
      return rows
    }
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
 * The server locks every partition that the planner cannot exclude, so `revealsTypes` lists the types.
 * The planner may then expect a single row, for which a sort looks free. It expects the join with an empty
 * array to multiply the rows by ten, and so it still prefers the plan that starts quickly. An `unnest` in the
 * select list would have the same effect, but the server would call it again for each row.
 *
 * As an index condition, the revealed types would be sorted again for each range. They remain a filter because
 * no index supports the alternative with `all`, which adds only the partition of the layout row. With `now()`, the
 * planner does not search that filter for contradictions once for each partition.
 */
function buildStatement(table: string, layout: string, revealsTypes: boolean): string {
  const [multiplier, ownTypes] = revealsTypes
    ? [
        `left join unnest((select '{}'::int[])) as empty$ on true`,
        `and (now() is null and type = all(array['']) or type = any($1::text || $2::text[]))`,
      ]
    : ['', '']
  return `select version$.*, page.* from (${layout}) as version$ left join (
      select request$.number::int as request, found$.*
      from unnest((select $1::text || $2::text[]), (select $3::text[]), (select $4::int[]),
          (select $5::int[]), (select $6::int[]))
        with ordinality as request$ (type, after, size, head, tail, number),
      lateral (select * from (
        select row$.*
        from unnest(($7::float8[])[head:tail], ($8::float8[])[head:tail])
          with ordinality as range$ (low, high, number),
        lateral (select key, long_key, wake_at from ${table} ${multiplier}
          where type = request$.type ${ownTypes} and wake_at <= high
            and (wake_at, key) > (low, case when range$.number = 1 then after else '' end)
          order by wake_at, key limit size) as row$
        order by range$.number limit size) as sized$ limit $9) as found$) as page on true
    order by request, wake_at, key`.replaceAll(/\s+/g, ' ')
}

/** Resolves with the rows of each request. */
export async function listDue(requests: readonly DueRequest[]): Promise<ResultRows[]> {
  if (requests[0].statement.revealsTypes && requests.length > MAX_REVEALED_TYPES) {
    const half = Math.floor(requests.length / 2)
    return [...(await listDue(requests.slice(0, half))), ...(await listDue(requests.slice(half)))]
  }
  const ranges = requests.flatMap((request) => request.ranges)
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
