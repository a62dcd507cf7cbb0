import { GyreError } from '../../../base/error.js'

/** Runs one parameterised SQL statement, like the `query` method of a `pg` pool. */
export type Query = (
  text: string,
  values: unknown[],
) => Promise<{ readonly rows: readonly Record<string, unknown>[] }>

/** PostgreSQL's error code for a table that does not exist. */
const UNDEFINED_TABLE = '42P01'

/** Rejects a table name that is not safe to insert into a statement. */
export function checkTableName(table: string): void {
  if (/^([a-z_][a-z0-9_]*\.)?[a-z_][a-z0-9_]*$/i.test(table)) return
  throw new GyreError(
    'BAD_OPTION',
    `table: expected an SQL table name, got ${JSON.stringify(table)}`,
  )
}

/** Returns the code of an error, which is the SQLSTATE if the server reported the error. */
export function errorCode(error: unknown): string {
  return String((Object(error) as { readonly code?: unknown }).code)
}

/** Runs a statement. If its table is missing, runs `schema` and then retries the statement. */
export async function queryCreatingTable(
  query: Query,
  schema: string,
  text: string,
  values: unknown[],
): ReturnType<Query> {
  try {
    return await query(text, values)
  } catch (error) {
    if (errorCode(error) !== UNDEFINED_TABLE) throw error
    // Several members may try to create the table concurrently. Those that lose the race just
    // retry the query.
    let reason = error
    await query(schema, []).catch((cause: unknown) => void (reason = cause))
    return query(text, values).catch((again: unknown) => {
      // If the table is still missing, report why it could not be created. Since PostgreSQL 15,
      // most roles cannot create tables in the `public` schema.
      throw errorCode(again) === UNDEFINED_TABLE ? reason : again
    })
  }
}
