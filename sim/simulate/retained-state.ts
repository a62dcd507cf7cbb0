import { VirtualSocket } from '../world/virtual-socket.js'
import { SimulationKernel } from '../world/simulation-kernel.js'
import { UserProcess } from './user-process.js'
import { digestOf } from './slot-state-ledger.js'

/**
 * The leak search ignores serialised slot states that are shorter than this. A short state such as
 * `{}` could match unrelated bytes by chance.
 */
const MIN_STATE_BYTES = 8

/**
 * Searches the objects reachable from `root` for a serialised slot state that should have been
 * freed, and returns the path to that state. The search follows fields, maps and sets, so it works
 * wherever gyre stores the state. Variables captured by closures cannot be searched.
 */
export function findRetainedState(
  root: object,
  packed: ReadonlyMap<number, ReadonlySet<string>>,
): string | undefined {
  const paths = new Map<object, string>([[root, 'ring']])
  for (const [object, path] of paths) {
    if (object instanceof Uint8Array) {
      const digests = object.length < MIN_STATE_BYTES ? undefined : packed.get(object.length)
      if (digests?.has(digestOf(object))) return path
    }
    if (ArrayBuffer.isView(object) || isSimulator(object)) continue
    const isCollection = object instanceof Map || object instanceof Set || Array.isArray(object)
    const fields = isCollection
      ? [...object.values()].map((value) => ['', value])
      : fieldsOf(object)
    for (const [name, value] of fields) {
      if (typeof value !== 'object' || value === null || paths.has(value)) continue
      paths.set(value, name === '' ? `${path}[]` : `${path}.${name}`)
    }
  }
  return undefined
}

/**
 * Reads an object's own fields without calling getters, because getters could have side effects.
 */
function fieldsOf(object: object): [string, unknown][] {
  const descriptors = Object.entries(Object.getOwnPropertyDescriptors(object))
  return descriptors.map(([name, { value }]) => [name, value])
}

function isSimulator(object: object): boolean {
  return (
    object instanceof UserProcess ||
    object instanceof SimulationKernel ||
    object instanceof VirtualSocket
  )
}
