export type Globals = Record<string | symbol, unknown>

/**
 * Returns one process's view of `globalThis`, which keeps whatever the process assigns in `own`.
 * Packages keep singletons there under symbols, such as the connection pool of undici, so the real
 * symbols are hidden. `publish` must make a global readable by its bare name.
 */
export function globalView(own: Globals, publish: (key: string | symbol) => void): Globals {
  const isInherited = (key: string | symbol): boolean =>
    typeof key === 'string' && !(key in own) && Reflect.get(globalThis, key) !== undefined
  const view: Globals = new Proxy(own, {
    get: (_, key) => Reflect.get(key in own || typeof key === 'symbol' ? own : globalThis, key),
    has: (_, key) => key in own || isInherited(key),
    set(_, key, value) {
      publish(key)
      return Reflect.set(own, key, value)
    },
    defineProperty(_, key, descriptor) {
      // A redefined property keeps the attributes that the descriptor omits.
      if (isInherited(key)) own[key] = view[key]
      publish(key)
      return Reflect.defineProperty(own, key, descriptor)
    },
    getOwnPropertyDescriptor(_, key) {
      if (!isInherited(key)) return Reflect.getOwnPropertyDescriptor(own, key)
      const enumerable = Object.prototype.propertyIsEnumerable.call(globalThis, key)
      return { value: view[key], writable: true, configurable: true, enumerable }
    },
    ownKeys: () => [...Reflect.ownKeys(globalThis).filter(isInherited), ...Reflect.ownKeys(own)],
  })
  // reflect-metadata keeps every decorated class in a registry on `Reflect`.
  Object.assign(own, { global: view, globalThis: view, Reflect: Object.create(Reflect) })
  return view
}
