/** The largest share of the steps that a sweep may skip, because an overlap has moved earlier steps to other members. */
const MAX_SKIPPED_SHARE = 0.03

/** Returns a message for each way in which a sweep has tested less than it should. */
export function shortfallsOf(totals, { kinds, minCount }) {
  const countOf = (what) => totals[what] ?? 0
  const steps = kinds.reduce((sum, kind) => sum + countOf(kind), 0)
  const [skipped, maxSkipped] = [countOf('skipped step'), Math.floor(MAX_SKIPPED_SHARE * steps)]
  return [
    ...kinds
      .filter((kind) => countOf(kind) < minCount)
      .map((kind) => `the count of ${kind} is ${countOf(kind)}, but must be at least ${minCount}`),
    ...(skipped > maxSkipped
      ? [`the count of skipped step is ${skipped}, but must be at most ${maxSkipped}`]
      : []),
  ]
}
