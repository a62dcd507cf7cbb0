/** The fields in which the result of an admin action lists the members or tasks that it has missed. */
const SHORTFALLS = ['unconfirmed', 'silent', 'failed', 'errors', 'pending']

/** Returns whether the result of an admin action shows that some of its work has not been done. */
export function isUnfinished(result: unknown): boolean {
  if (!Array.isArray(result)) return SHORTFALLS.some((name) => Object(result)[name]?.length > 0)
  // The result of a query has an entry for each member, and not every member needs a handler.
  const handled = result.filter(({ code }) => code !== 'NO_HANDLER')
  return handled.length === 0 || handled.some(({ error }) => error !== undefined)
}
