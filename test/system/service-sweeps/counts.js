/** The largest share of the steps that a sweep may skip, because an overlap has moved earlier steps to other members. */
const MAX_SKIPPED_SHARE = 0.03
/** The largest share of the plans whose members may claim the same slot at their start, which the manual calls rare. */
const MAX_CONFLICT_SHARE = 0.02

/** Returns a message for each way in which a sweep has tested less than it should. */
export function shortfallsOf(totals, { kinds, minCount, plans }) {
  const countOf = (what) => totals[what] ?? 0
  const steps = kinds.reduce((sum, kind) => sum + countOf(kind), 0)
  const maxCounts = {
    'skipped step': Math.floor(MAX_SKIPPED_SHARE * steps),
    'start conflict': Math.floor(MAX_CONFLICT_SHARE * plans),
  }
  return [
    ...kinds
      .filter((kind) => countOf(kind) < minCount)
      .map((kind) => `the count of ${kind} is ${countOf(kind)}, but must be at least ${minCount}`),
    ...Object.entries(maxCounts)
      .filter(([what, max]) => countOf(what) > max)
      .map(([what, max]) => `the count of ${what} is ${countOf(what)}, but must be at most ${max}`),
  ]
}
