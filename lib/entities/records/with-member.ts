/** Returns `{ ...object, [name]: value }`. That literal calls V8's runtime, and takes several times as long. */
export function withMember<T>(
  object: Readonly<Record<string, T>> | undefined,
  name: string,
  value: T,
): Record<string, T> {
  // An assignment to this name would change the prototype.
  if (name === '__proto__') return { ...object, [name]: value }
  const copy = { ...object }
  copy[name] = value
  return copy
}
