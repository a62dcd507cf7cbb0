import { isBare } from '../../base/exact-json.js'

/** Returns a copy of arrays and plain objects, in which every bare object has the usual prototype. */
export function withPrototypes(value: unknown, copies: Map<unknown, object> = new Map()): unknown {
  if (typeof value !== 'object' || value === null) return value
  const prototype = Object.getPrototypeOf(value)
  if (prototype !== Array.prototype && prototype !== Object.prototype && !isBare(value))
    return value
  if (copies.has(value)) return copies.get(value)
  const copy = Array.isArray(value) ? value.slice() : { ...value }
  copies.set(value, copy)
  for (const [name, child] of Object.entries(copy)) {
    Reflect.set(copy, name, withPrototypes(child, copies))
  }
  return copy
}
