/**
 * Returns `{ ...base, ...additions }`. On Node.js 20, each property that is added to a leading spread creates
 * a hidden class for that one object, which slows down every function that reads the object. Neither
 * argument may have a property named `__proto__`.
 */
export function merged<Base extends object, const Additions extends object>(
  base: Base,
  additions: Additions,
): Base & Additions {
  return Object.assign({}, base, additions)
}
