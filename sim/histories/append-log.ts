import type { Operation } from './history.js'

/**
 * An operation on a list. The input is the unique item to append, or undefined for a read. The
 * output is the whole list after the operation.
 */
export type LogOperation = Operation<string | undefined, readonly string[]>

/**
 * Describes an item that one of the lists contains twice, or that no operation can have appended.
 * `operations` must not contain the appends that are known to have failed.
 */
export function findForeignItem(operations: readonly LogOperation[]): string | undefined {
  const begins = new Map(operations.map(({ input, begin }) => [input, begin]))
  for (const { output = [], end } of operations) {
    const twice = output.find((item, index) => output.indexOf(item) < index)
    if (twice !== undefined) return `${twice} was applied twice: [${output}]`
    const foreign = output.find((item) => (begins.get(item) ?? Infinity) > end)
    if (foreign !== undefined) return `${foreign} took effect, although it failed: [${output}]`
  }
  return undefined
}

/**
 * Describes why the operations on one list are not linearizable, given that `findForeignItem` finds
 * nothing. The outputs reveal the order of the appends, so this check needs no search, however many
 * operations have an unknown outcome.
 */
export function findDisorder(operations: readonly LogOperation[]): string | undefined {
  const ended = operations.filter(({ output }) => output !== undefined)
  const listOf = ({ output }: LogOperation): readonly string[] => output as string[]
  let longest: readonly string[] = []
  for (const operation of ended.toSorted((a, b) => listOf(a).length - listOf(b).length)) {
    const list = listOf(operation)
    const { input, begin } = operation
    if (longest.some((item, index) => list[index] !== item)) {
      return `the lists [${longest}] and [${list}] were both confirmed`
    }
    if (input !== undefined && list.at(-1) !== input) return `appending ${input} returned [${list}]`
    const newer = ended.find((other) => other.end < begin && listOf(other).length > list.length)
    if (newer !== undefined) return `[${list}] was returned after [${newer.output}]`
    longest = list
  }
  return undefined
}

/** Describes an acknowledged item that is missing from the result of the last operation. */
export function findLostItem(operations: readonly LogOperation[]): string | undefined {
  const ended = operations.filter(({ output }) => output !== undefined)
  const last = ended.at(-1) as LogOperation
  const lost = ended.find(({ input, end }) => {
    return input !== undefined && end < last.begin && !last.output?.includes(input)
  })
  return lost && `${lost.input} is missing from [${last.output}]`
}
