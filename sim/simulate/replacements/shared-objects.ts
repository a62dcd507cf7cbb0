import { EventEmitter } from 'node:events'
import { onRestore } from '../context/replaced-properties.js'

// Every process evaluates its modules again, and so repeats their patches of the objects that all
// processes share. Unless they are undone, such patches pile up and affect later runs and tests.

const watched = new Set<object>()

/** Undoes all later changes to a module or a class, and to its prototypes, after the simulation. */
export function undoPatchesAtEnd(shared: object): void {
  // `node:domain` patches `EventEmitter`, and is evaluated only once.
  if (watched.has(shared) || shared === EventEmitter) return
  watched.add(shared)
  const keys = Reflect.ownKeys(shared)
  const saved = new Map(
    keys.map((key) => [key, Object.getOwnPropertyDescriptor(shared, key) ?? {}]),
  )
  // The global agent of `node:http` is hidden behind an accessor.
  const agent = Reflect.get(shared, 'globalAgent')
  onRestore(() => {
    watched.delete(shared)
    for (const key of Reflect.ownKeys(shared)) {
      if (!saved.has(key)) Reflect.deleteProperty(shared, key)
    }
    for (const [key, was] of saved) {
      const now = Object.getOwnPropertyDescriptor(shared, key)
      // A needless write to a built-in prototype could disable optimisations of V8.
      if (now?.value !== was.value || now?.get !== was.get) Reflect.defineProperty(shared, key, was)
    }
    if (agent !== undefined) Reflect.set(shared, 'globalAgent', agent)
  })
  for (const [key, { value }] of saved) {
    const isClass = typeof value === 'function' && /^[A-Z]/.test(value.name)
    if (isClass || key === 'prototype' || key === 'promises') {
      undoPatchesAtEnd(Object(Reflect.get(shared, key)))
    }
  }
}
