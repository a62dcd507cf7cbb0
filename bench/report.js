// Helpers that the benchmarks share for waiting, statistics and printing tables.
import { once } from 'node:events'
import { createServer } from 'node:net'

/** Returns a TCP port that was free when this function checked it. */
export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  server.close()
  return port
}

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

export function percentile(values, fraction) {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * fraction))]
}

export function median(values) {
  return percentile(values, 0.5)
}

/** Formats a table as aligned lines of text for a terminal. */
function formatTable({ title, rows }) {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
  const line = (row) => {
    const cells = row.map((cell, i) =>
      i === 0 ? cell.padEnd(widths[i]) : cell.padStart(widths[i]),
    )
    return `  ${cells.join('  ')}`.trimEnd()
  }
  return ['', title, ...rows.map(line)]
}

/**
 * Creates a table whose first row is the header and whose first column holds the row labels. The
 * table is returned in a list, because a benchmark reports its results as a list of tables.
 */
export function table(title, rows) {
  return [{ title, rows }]
}

export function printTables(tables) {
  console.log(tables.flatMap(formatTable).join('\n'))
}

/** Returns the CPU time that this process has used, in seconds. */
export function cpuSeconds() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/** Formats a number with thousands separators. Returns a dash if the value was not measured. */
export function formatNumber(value, digits = 0) {
  const options = { minimumFractionDigits: digits, maximumFractionDigits: digits }
  return value?.toLocaleString('en', options) ?? '–'
}

/** Polls until the condition is true or the timeout expires. A timeout is not an error. */
export async function waitUntil(condition, timeoutMs = 30_000) {
  const deadline = performance.now() + timeoutMs
  while (!condition() && performance.now() <= deadline) await sleep(10)
}
