/** A replacer for `JSON.stringify` that removes keys from problems, for readers without the admin token. */
export function withoutKeys(_name: string, value: unknown): unknown {
  const { publicMessage: message, sentence } = Object(value)
  return message === undefined
    ? value
    : { ...Object(value), message, sentence: sentence && message }
}
