import { builtinModules, createRequire } from 'node:module'

const require = createRequire(import.meta.url)

/** Loading these modules has side effects or emits a warning. */
const SKIPPED_MODULES =
  /^(_|node:|cluster|constants|domain|inspector|module|punycode|repl|sys|trace_events|wasi)/
/** Reading these properties emits a warning, or their values change by themselves. */
const SKIPPED_KEYS: ReadonlySet<PropertyKey> = new Set([
  'localStorage',
  'sessionStorage',
  '_eventsCount',
  'noDeprecation',
  'totalSocketCount',
])

function readQuietly(of: object, key: PropertyKey): unknown {
  const was = Reflect.get(process, 'noDeprecation')
  Reflect.set(process, 'noDeprecation', true)
  try {
    return Reflect.get(of, key)
  } catch {
    return undefined
  } finally {
    Reflect.set(process, 'noDeprecation', was)
  }
}

/** Returns an object's own properties. Accessors are called only if `readsSettings` is true. */
function propertiesOf(of: object, readsSettings: boolean): Map<PropertyKey, unknown> {
  const properties = new Map<PropertyKey, unknown>()
  for (const key of Reflect.ownKeys(of)) {
    if (SKIPPED_KEYS.has(key)) continue
    const { value, get, set } = Object.getOwnPropertyDescriptor(of, key) ?? {}
    const isRead = readsSettings && get && (set !== undefined || of === globalThis)
    properties.set(key, isRead ? readQuietly(of, key) : (get ?? value))
  }
  return properties
}

/** Detects changes to the globals, to the built-in modules, and to their classes and prototypes. */
export class GlobalSnapshot {
  private readonly roots: ReadonlySet<object>
  private readonly saved = new Map<object, Map<PropertyKey, unknown>>()

  /** `others` are further objects to watch, with their classes. */
  constructor(others: readonly object[]) {
    const names = builtinModules.filter((name) => !SKIPPED_MODULES.test(name))
    this.roots = new Set([globalThis, ...names.map((name) => require(`node:${name}`)), ...others])
    // Node.js defines some properties on their first use, which can define further properties.
    for (const root of this.roots) propertiesOf(root, true)
    for (const root of this.roots) this.save(root)
  }

  get hasChanged(): boolean {
    return [...this.saved].some(([of, before]) => {
      const now = propertiesOf(of, this.roots.has(of))
      const differs = (key: PropertyKey): boolean => !Object.is(now.get(key), before.get(key))
      return [...now.keys(), ...before.keys()].some(differs)
    })
  }

  private save(of: object): void {
    if (this.saved.has(of)) return
    const properties = propertiesOf(of, this.roots.has(of))
    this.saved.set(of, properties)
    for (const [key, value] of properties) {
      if (typeof key === 'symbol' || Object(value) !== value) continue
      if (of === globalThis || /^([A-Z]|prototype$)/.test(String(key))) this.save(value as object)
    }
  }
}
