/** Formats a count with its noun, such as `1 slot` or `2 slots`. */
export function countOf(count: number, noun: string, plural: string = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`
}
