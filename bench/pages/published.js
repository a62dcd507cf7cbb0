// Selects what the documentation shows of a run. A benchmark can also measure an earlier build of
// gyre, which helps to find a regression, but does not describe the product that a reader installs.

/** The keys under which benchmarks store the results and the name of an earlier build. */
const EARLIER_KEYS = new Set(['earlier', 'earlierPlain', 'baseline', 'release'])

/** The hosts benchmark stores a list of named results, and marks the earlier build in the name. */
const isEarlierRow = (row) => row?.name?.endsWith(', first release')

/** Returns a copy of the results that contains only the current build and its peers. */
export function withoutEarlierBuilds(results) {
  if (typeof results !== 'object' || results === null) return results
  if (Array.isArray(results)) {
    return results.filter((row) => !isEarlierRow(row)).map(withoutEarlierBuilds)
  }
  const entries = Object.entries(results).filter(([key]) => !EARLIER_KEYS.has(key))
  return Object.fromEntries(entries.map(([key, value]) => [key, withoutEarlierBuilds(value)]))
}

/** Removes the rows and columns of a table in which nothing was measured. The first row is the header. */
export function withoutEmptyLines(rows) {
  const isMeasured = (column) => rows.slice(1).some((row) => row[column] !== '–')
  return rows
    .filter((row) => row.slice(1).some((cell) => cell !== '–'))
    .map((row) => row.filter((_, column) => isMeasured(column)))
}
