/**
 * Returns `{ ...base, ...additions }`. On Node.js 20, each property that is added to a leading spread creates
 * a hidden class for that one object, which slows down every function that reads the object.
 */
export function merged<Base extends object, const Additions extends object>(
  base: Base,
  additions: Additions,
): Base & Additions {
  // Parsed JSON can have this key, and an assignment to it would replace the prototype.
  if (Object.hasOwn(base, '__proto__') || Object.hasOwn(additions, '__proto__'))
    return { ...base, ...additions }
  return Object.assign({}, base, additions)
}
