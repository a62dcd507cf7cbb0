import { IS_SYNCHRONOUS } from './query.js'

/** One compare-and-set operation, as the columns that a statement receives. */
export interface RowChange {
  readonly kind: ChangeKind
  readonly key: string
  readonly long_key: string | null
  readonly expected: string
  readonly etag: string
  readonly data: string
  readonly wake_at: number | null
}

type ChangeKind = 'insert' | 'update' | 'delete' | 'compare'

interface Statement {
  readonly text: string
  /** The parameters from `$2` onwards. `$1` is the entity type. */
  readonly values: readonly unknown[]
}

type Column = Exclude<keyof RowChange, 'kind'>

/** The SQL for the columns of some changes, and its `from` clause, which is empty for a single change. */
type Request = Readonly<Record<Column | 'from', string>>

/** The columns that each kind of change needs, in the order in which a statement applies the kinds. */
const COLUMNS: Readonly<Record<ChangeKind, readonly Column[]>> = {
  insert: ['key', 'long_key', 'etag', 'data', 'wake_at'],
  update: ['key', 'expected', 'etag', 'data', 'wake_at'],
  delete: ['key', 'expected'],
  compare: ['key', 'expected'],
}
const KINDS = Object.keys(COLUMNS) as ChangeKind[]

/**
 * Builds the statements that commit a batch. The store keeps no prepared statements, so the server
 * parses and plans each statement, which costs it more than the rows do. A statement therefore contains
 * only the parts that its batch needs.
 */
export class CommitStatements {
  private readonly table: string
  private readonly layout: string
  private readonly version: string
  /** Follows the conditions of every statement that writes to the log. */
  private readonly durability: string
  /** The text of each statement by its shape, of which there are fewer than 100. */
  private readonly texts = new Map<string, string>()

  /** `layout` is the expression for the table's layout version, which must equal `version`. */
  constructor(table: string, layout: string, version: string, mayLoseWrites: boolean) {
    this.table = table
    this.layout = layout
    this.version = version
    this.durability = mayLoseWrites ? '' : ` and ${IS_SYNCHRONOUS}`
  }

  /**
   * Applies a batch that contains at least one write, and returns the `key` of each change that has
   * succeeded. The other changes have a conflict or a locked row, or the layout is unknown.
   *
   * Batches cannot deadlock. A batch waits for other transactions only while it inserts new rows, which
   * it does first and in key order. It then skips existing rows that are locked, so that one locked row
   * does not delay the rest of the batch.
   */
  write(changes: readonly RowChange[]): Statement {
    const values: unknown[] = []
    const parts: { kind: ChangeKind; isSingle: boolean; first: number }[] = []
    let shape = ''
    for (const kind of KINDS) {
      const rows = changes.filter((change) => change.kind === kind)
      shape += Math.min(rows.length, 2)
      if (rows.length === 0) continue
      parts.push({ kind, isSingle: rows.length === 1, first: values.length })
      values.push(...parameters(kind, rows))
    }
    const text = this.cached(shape, () => {
      const order = parts[0].kind === 'insert' ? ' and (select count(*) from insert$) >= 0' : ''
      const steps = parts.map(({ kind, isSingle, first }) => {
        return this.step(kind, requestOf(kind, isSingle, first), order)
      })
      if (steps.length === 1) return steps[0]
      return `with ${parts.map(({ kind }, at) => `${kind}$ as (${steps[at]})`).join(',\n')}
        ${parts.map(({ kind }) => `select key from ${kind}$`).join(' union all ')}`
    })
    return { text, values }
  }

  /**
   * Returns the `layout` and an `outcome` for each change, which is `done` if the expected etag is stored
   * and otherwise `conflict`. The statement always contains a row lock, so that it fails on a standby,
   * which could otherwise confirm an outdated etag.
   *
   * A barrier makes the statement wait for the synchronous standby, if there is one. A row can be visible
   * before the standby has it, if the primary restarted or the session ended while the commit was waiting.
   * Only a transaction that writes to the log waits for the standby, which then also has every earlier
   * commit. The barrier therefore locks the layout row, which is logged but blocks no other batch. If that
   * row is missing, the outcome is `retry`.
   */
  compare(changes: readonly RowChange[], hasBarrier: boolean): Statement {
    const isSingle = changes.length === 1
    const text = this.cached(`compare ${isSingle} ${hasBarrier}`, () => {
      const lock = (condition: string): string => {
        return `exists (select from ${this.table} where ${condition} for key share)`
      }
      const isUnconfirmed = hasBarrier
        ? `case when current_setting('synchronous_standby_names') <> ''
            then not ${lock(`type = '' and key = 'layout' and data = '${this.version}'${this.durability}`)} end`
        : lock('false')
      const request = requestOf('compare', isSingle, 0, ' with ordinality')
      return `select ${this.layout} as layout, case when ${isUnconfirmed} then 'retry'
          when ${this.matches(request)} then 'done' else 'conflict' end as outcome
        ${request.from}${isSingle ? '' : ' order by ordinality'}`
    })
    return { text, values: parameters('compare', changes) }
  }

  private storedEtag(key: string): string {
    return `(select etag from ${this.table} where type = $1 and key = ${key})`
  }

  /** `order` is a condition that delays the locks until the inserts have finished. */
  private step(kind: ChangeKind, request: Request, order: string): string {
    const { table } = this
    const { from, key, long_key: longKey, expected, etag, data, wake_at: wakeAt } = request
    const mayWrite = `${this.layout} = '${this.version}'${this.durability}`
    // Only `case` guarantees that the lock is taken after the conditions have been evaluated.
    const isLocked = `case when ${mayWrite}${order} then exists (
      select from ${table} where type = $1 and key = ${key} and etag = ${expected}
      for update skip locked) end`
    switch (kind) {
      case 'insert':
        return `insert into ${table} (type, key, long_key, etag, data, wake_at)
          select $1, ${key}, ${longKey}, ${etag}, ${data}, ${wakeAt} ${from}
            where ${mayWrite} and ${this.storedEtag(key)} is null
            ${from === '' ? '' : `order by ${key} collate "C"`}
          on conflict do nothing returning key`
      case 'update':
        if (from === '') {
          return `update ${table} set etag = ${etag}, data = ${data}, wake_at = ${wakeAt}
            where type = $1 and key = ${key} and ${isLocked} returning key`
        }
        // Unlike an `update` with a join, an upsert always finds its rows through the primary key.
        return `insert into ${table} as stored$ (type, key, etag, data, wake_at)
          select $1, ${key}, ${etag}, ${data}, ${wakeAt} ${from} where ${isLocked}
          on conflict (type, key) do update
            set etag = excluded.etag, data = excluded.data, wake_at = excluded.wake_at returning key`
      case 'delete':
        return `delete from ${table}
          where type = $1 and key = any (array(select ${key} ${from} where ${isLocked})) returning key`
      case 'compare':
        return `select ${key} as key ${from} where ${this.matches(request)}`
    }
  }

  private matches({ key, expected }: Request): string {
    return `${expected} = coalesce(${this.storedEtag(key)}, '')`
  }

  private cached(shape: string, build: () => string): string {
    let text = this.texts.get(shape)
    if (text === undefined) this.texts.set(shape, (text = build().replaceAll(/\s+/g, ' ')))
    return text
  }
}

/**
 * Returns the SQL for the rows in the parameters that follow `first` others. A single row is not sent
 * in arrays, because the planner can then treat its columns as constants.
 */
function requestOf(kind: ChangeKind, isSingle: boolean, first: number, suffix = ''): Request {
  const columns = COLUMNS[kind]
  const casts = columns.map((column, at) => {
    return `$${first + at + 2}::${column === 'wake_at' ? 'float8' : 'text'}`
  })
  const arrays = `unnest(${casts.map((cast) => `${cast}[]`).join()})`
  return Object.fromEntries([
    ['from', isSingle ? '' : `from ${arrays}${suffix} as request$ (${columns.join()})`],
    ...columns.map((column, at) => [column, isSingle ? casts[at] : `request$.${column}`]),
  ]) as Request
}

function parameters(kind: ChangeKind, rows: readonly RowChange[]): unknown[] {
  return COLUMNS[kind].map((column) => {
    return rows.length === 1 ? rows[0][column] : rows.map((row) => row[column])
  })
}
