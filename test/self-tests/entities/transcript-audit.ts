/** A message to a watcher. `attempt` numbers the calls of the task's function across the cluster. */
export type Line =
  /** From `onConnect`, with the number of committed notes. */
  | readonly ['hello', notes: number]
  | readonly ['note', id: number]
  | readonly ['word', attempt: number, position: number]
  /** From the turn that has stored an answer of this many words. */
  | readonly ['completed' | 'stopped', attempt: number, words: number]

/** Checks what a watcher has received between two reconnections against the committed notes. */
export function findTranscriptViolation(
  [first, ...lines]: readonly Line[],
  committed: readonly number[],
): string | undefined {
  if (first === undefined) return undefined
  if (first[0] !== 'hello') return 'received a message before the output of onConnect'
  if (lines.some(([kind]) => kind === 'hello')) return 'has reconnected without a reset'
  const notes = lines.filter(([kind]) => kind === 'note').map(([, id]) => id)
  for (const [at, id] of notes.entries()) {
    const position = committed.indexOf(id)
    if (position < 0) return `received the uncommitted note ${id}`
    if (position !== first[1] + at) return misplaced('note', position, first[1] + at)
  }
  return findWordViolation(lines)
}

function findWordViolation(lines: readonly Line[]): string | undefined {
  const counts = new Map<number, number>()
  const stored = new Set<number>()
  for (const [kind, attempt, value] of lines) {
    if (value === undefined) continue
    const count = counts.get(attempt) ?? 0
    if (kind === 'word' && value !== count) return misplaced('word', value, count)
    if (kind === 'word' ? stored.has(attempt) : count > value) {
      return 'received a word that was not stored'
    }
    if (kind === 'completed' && count < value)
      return `saw an answer end after ${count} of ${value} words`
    if (kind === 'word') counts.set(attempt, count + 1)
    else stored.add(attempt)
  }
  return undefined
}

function misplaced(kind: string, position: number, expected: number): string {
  const problem = position > expected ? 'a gap' : 'a repetition'
  return `saw ${problem}: ${kind} ${position} arrived instead of ${kind} ${expected}`
}
