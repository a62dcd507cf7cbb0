/**
 * States which calls of a `CallSequence` have finished. A floor cannot pass one slow call, so a
 * caller whose floor is far behind occasionally sends this summary as well.
 *
 * The numbers are the lengths of alternating runs of finished and unfinished calls, starting with
 * the finished run that contains 0. Nothing is known about the calls after the last run.
 */
export type FinishedCalls = readonly number[]

const endsOfRuns = new WeakMap<FinishedCalls, number[]>()

/** Summarises the calls below `end`, given the numbers of the unfinished calls in ascending order. */
export function summarise(unfinished: Iterable<number>, end: number): FinishedCalls {
  const runs: number[] = []
  let next = 0
  for (const seq of unfinished) {
    if (seq === next) runs[runs.length - 1]++
    else runs.push(seq - next, 1)
    next = seq + 1
  }
  return [...runs, end - next]
}

/** Returns the lowest number about which the summary knows nothing. */
export function endOf(finished: FinishedCalls | undefined): number {
  return (finished && endsOf(finished).at(-1)) ?? 0
}

export function hasFinished(finished: FinishedCalls | undefined, seq: number): boolean {
  if (finished === undefined || seq >= endOf(finished)) return false
  const ends = endsOf(finished)
  let [low, high] = [0, ends.length - 1]
  while (low < high) {
    const middle = (low + high) >> 1
    if (seq < ends[middle]) high = middle
    else low = middle + 1
  }
  return low % 2 === 0
}

function endsOf(finished: FinishedCalls): number[] {
  let end = 0
  const ends = endsOfRuns.get(finished) ?? finished.map((length) => (end += length))
  endsOfRuns.set(finished, ends)
  return ends
}
