import { VirtualSocket } from '../world/virtual-socket.js'
import { SimulationKernel } from '../world/simulation-kernel.js'
import { UserProcess } from './user-process.js'
import { digestOf } from './slot-state-ledger.js'

/** Shorter states, such as `{}`, could equal unrelated bytes by chance. */
const MIN_STATE_BYTES = 8

/**
 * Searches the objects that are reachable from `root` for one of the packed states, and returns the path to
 * it. The search follows fields, maps and sets, so it does not depend on where gyre keeps a state. It cannot
 * see variables of closures.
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

/** Reads the own fields without calling getters, which could have side effects. */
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
