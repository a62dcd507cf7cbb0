/**
 * Carries the values that JSON would change, but that a custom parser of Socket.IO may preserve. The
 * packet keeps its JSON form. A separate list describes each such value by its path, so a client's data cannot imitate a description.
 */

type Path = (string | number)[]
type Container = Record<string | number, unknown>

/** A value's path, its type, and its content. The content can contain further described values. */
type Description = [path: Path, type: string, content: Described]

interface Described {
  readonly packet?: unknown
  readonly types?: readonly Description[]
}

/** Creates a value from its content, or from the buffer that has arrived in its place. */
type Restore = (content: never, buffer: never) => unknown

const TYPED_ARRAYS = [
  Int8Array,
  Uint8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
]

const RESTORERS: ReadonlyMap<string, Restore> = new Map<string, Restore>([
  ['undefined', () => undefined],
  ['number', (text: string) => Number(text)],
  ['bigint', (text: string) => BigInt(text)],
  ['Date', (time: number) => new Date(time)],
  ['RegExp', ([source, flags]: string[]) => new RegExp(source, flags)],
  ['Map', (entries: [unknown, unknown][]) => new Map(entries)],
  ['Set', (values: unknown[]) => new Set(values)],
  ...TYPED_ARRAYS.map((Type: new (buffer: ArrayBuffer) => unknown): [string, Restore] => [
    Type.name,
    (_, bytes: Buffer) => new Type(new Uint8Array(bytes).buffer),
  ]),
])

/** Returns a copy of a message's data that also describes the types in its `packet`. */
export function describeTypes<Data extends object>(data: Data): Data {
  const types: Description[] = []
  const packet = simplify((data as Described).packet, ['packet'], types)
  return { ...data, packet, types: types.length > 0 ? types : undefined }
}

/**
 * Replaces the described values in a decoded message's data. A value of an unknown type, which a
 * later release may send, keeps its JSON form.
 * @throws an error if a description is malformed
 */
export function restoreTypes(data: Described): void {
  for (const [path, type, content] of data.types ?? []) {
    const restore = RESTORERS.get(type)
    if (restore === undefined) continue
    let container = data as Container
    // Follow only own properties, so that a path cannot reach a prototype.
    for (const key of path.slice(0, -1)) {
      if (!Object.hasOwn(container, key)) throw new Error('a typed value has an invalid path')
      container = container[key] as Container
    }
    const key = path[path.length - 1]
    restoreTypes(content)
    const value = restore(content.packet as never, container[key] as never)
    Object.defineProperty(container, key, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    })
  }
}

/** Returns a copy that the message codec can encode, and collects what the codec would change. */
function simplify(value: unknown, path: Path, types: Description[]): unknown {
  const typed = typeOf(value)
  if (typed !== undefined) {
    const [type, packet] = typed
    types.push([path, type, packet === undefined ? {} : describeTypes({ packet })])
    return typeof value === 'bigint' ? packet : value
  }
  if (typeof value !== 'object' || value === null) return value
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return value
  const { toJSON } = value as { toJSON?: unknown }
  const source: unknown = typeof toJSON === 'function' ? toJSON.call(value) : value
  if (source !== value) return simplify(source, path, types)
  if (Array.isArray(value)) return value.map((item, at) => simplify(item, [...path, at], types))
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, simplify(item, [...path, key], types)]),
  )
}

/** Returns the type and the content of a value that the message codec would change. */
function typeOf(value: unknown): [type: string, content?: unknown] | undefined {
  if (value === undefined) return ['undefined']
  if (typeof value === 'bigint') return ['bigint', String(value)]
  if (typeof value === 'number' && !Number.isFinite(value)) return ['number', String(value)]
  if (typeof value !== 'object') return undefined
  if (value instanceof Date) return ['Date', value.getTime()]
  if (value instanceof RegExp) return ['RegExp', [value.source, value.flags]]
  if (value instanceof Map) return ['Map', [...value]]
  if (value instanceof Set) return ['Set', [...value]]
  if (!ArrayBuffer.isView(value)) return undefined
  const Type = TYPED_ARRAYS.find((one) => value.constructor === one)
  return Type && [Type.name]
}
