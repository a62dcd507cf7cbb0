/**
 * Members of 752816d2 send no `publicMessage`. Their only message with a key is that of `OVERLOADED`,
 * which ends with this clause.
 */
const RELEASED_KEY_CLAUSE = '; the busiest key is '

/** A replacer for `JSON.stringify` that removes keys from problems, for readers without the admin token. */
export function withoutKeys(_name: string, value: unknown): unknown {
  const { code, message, publicMessage, sentence } = Object(value)
  if (typeof message !== 'string') return value
  const shown =
    publicMessage ?? (code === 'OVERLOADED' ? message.split(RELEASED_KEY_CLAUSE, 1)[0] : message)
  return shown === message
    ? value
    : { ...Object(value), message: shown, sentence: sentence && shown }
}
