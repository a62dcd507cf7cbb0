import type { StackTable } from '../../../lib/base/portable-stack.js'
import { currentContext } from '../context/process-context.js'

/** An older reference stays unresolved. Equal frames share one string, so a reference is cheap. */
const MAX_REFERENCES = 100_000
const REFERENCE = /( {4})?at <frames (\d+)>/g

/** Holds the stack frames that the members of one simulation would otherwise send to each other. */
class FrameTable implements StackTable {
  /** Equal frames get separate numbers, because their equality can depend on the version of Node.js. */
  private count = 0
  private readonly frames = new Map<number, string>()
  private readonly distinct = new Map<string, string>()

  pack(stack: string): string {
    return stack.replace(/^ {4}at [^]*/m, (found) => {
      const frames = this.unpack(currentContext()?.entry?.locate(found) ?? found)
      if (this.distinct.size === MAX_REFERENCES) this.distinct.clear()
      const shared = this.distinct.get(frames) ?? frames
      this.distinct.set(shared, shared)
      this.frames.set(++this.count, shared).delete(this.count - MAX_REFERENCES)
      return `    at <frames ${this.count}>`
    })
  }

  unpack(stack: string): string {
    return String(stack).replace(REFERENCE, (reference, indent, number) => {
      const frames = this.frames.get(Number(number))
      // The log of an entity's failures keeps nothing but the frames, without their indentation.
      return (indent ? frames : frames?.match(/(?<=^ {4})at .+/gm)?.join('\n')) ?? reference
    })
  }
}

const tables = new WeakMap<object, FrameTable>()

/** Returns undefined outside a simulation. */
export function currentFrameTable(): StackTable | undefined {
  const simulation = currentContext()?.simulation
  if (simulation === undefined) return undefined
  if (!tables.has(simulation)) tables.set(simulation, new FrameTable())
  return tables.get(simulation)
}
