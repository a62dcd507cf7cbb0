import type { Searched } from '../exhaustive/search.js'

/** Formats the result of an exhaustive search for the terminal. */
export function searchLines({ states, moves, depth, complete, failure }: Searched): string[] {
  const number = (value: number): string => value.toLocaleString('en')
  const covered = complete
    ? 'search complete'
    : `state limit reached; the search is complete only to a depth of ${depth} moves`
  return [
    `  ${number(states)} states, ${number(moves)} moves: ${covered}`,
    ...(failure === undefined
      ? ['  no violations found']
      : [`  FAILED after ${failure.path.length} moves (shortest counterexample): ${failure.what}`]),
    ...(failure?.path ?? []).map((move, i) => `  ${String(i + 1).padStart(4)}. ${move}`),
  ]
}
