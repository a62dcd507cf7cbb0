import { badOption } from '../../../base/error.js'

/** Runs one parameterised SQL statement, like the `query` method of a `pg` pool. */
export type Query = (
  text: string,
  values: unknown[],
) => Promise<{ readonly rows: readonly Record<string, unknown>[] }>

/** PostgreSQL's error code for a table that does not exist. */
const UNDEFINED_TABLE = '42P01'
/** The SQLSTATE with which a standby or another read-only server rejects a write. */
const READ_ONLY = '25006'

/**
 * A condition that is always true, and makes the commit of its transaction synchronous. A check at the
 * start cannot ensure that, because a reload or another client of a pooler can change a session's setting
 * at any time. The null restores the configured value, which may deliberately be `local`.
 *
 * Only `local` sorts before `off`. The server plans this comparison much faster than a list of values.
 */
export const IS_SYNCHRONOUS = `(current_setting('synchronous_commit') > 'off'
  or set_config('synchronous_commit', null, true) <> 'off'
  or set_config('synchronous_commit', 'on', true) = 'on')`

/**
 * Validates a table name, and quotes it so that it may be a reserved word. The name is converted to
 * lower case, as PostgreSQL does with a name without quotes.
 */
export function quoteTableName(table: string): string {
  if (typeof table === 'string' && /^([a-z_][a-z0-9_]*\.)?[a-z_][a-z0-9_]*$/i.test(table)) {
    return table.toLowerCase().replaceAll(/\w+/g, '"$&"')
  }
  throw badOption(`table: expected an SQL table name, got ${JSON.stringify(table)}`)
}

/** Returns the code of an error, which is the SQLSTATE if the server reported the error. */
export function errorCode(error: unknown): string {
  return String((Object(error) as { readonly code?: unknown }).code)
}

export function isReadOnlyError(error: unknown): boolean {
  return errorCode(error) === READ_ONLY
}

/** Runs a statement, and checks that the user's function has returned a result like that of `pg`. */
async function queryRows(query: Query, text: string, values: unknown[]): ReturnType<Query> {
  const result = await query(text, values)
  if (Array.isArray(result?.rows)) return result
  const got = Array.isArray(result) ? 'an array' : `${typeof result} without rows`
  throw badOption(
    `query: expected a function that resolves with { rows }, got ${got} as its result; with postgres.js, pass async (text, values) => ({ rows: await sql.unsafe(text, values) })`,
  )
}

/** Runs a statement. If its table is missing, runs `schema` and then retries the statement. */
export async function queryCreatingTable(
  query: Query,
  schema: string,
  text: string,
  values: unknown[],
): ReturnType<Query> {
  try {
    return await queryRows(query, text, values)
  } catch (error) {
    if (errorCode(error) !== UNDEFINED_TABLE) throw error
    // Several members may try to create the table concurrently. Those that lose the race just
    // retry the query.
    let reason = error
    await query(schema, []).catch((cause: unknown) => void (reason = cause))
    return queryRows(query, text, values).catch((again: unknown) => {
      // If the table is still missing, report why it could not be created. Since PostgreSQL 15,
      // most roles cannot create tables in the `public` schema.
      throw errorCode(again) === UNDEFINED_TABLE ? reason : again
    })
  }
}
