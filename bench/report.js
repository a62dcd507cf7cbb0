// Small things that every benchmark needs: statistics, and tables for a terminal.
import { once } from 'node:events'
import { createServer } from 'node:net'

/** A port that was free a moment ago. */
export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  server.close()
  return port
}

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

export function percentile(values, part) {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))]
}

export function median(values) {
  return percentile(values, 0.5)
}

/** Lines of a table; the first row is its head, the first column its names. */
export function table(title, rows) {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
  const line = (row) => {
    const cells = row.map((cell, i) =>
      i === 0 ? cell.padEnd(widths[i]) : cell.padStart(widths[i]),
    )
    return `  ${cells.join('  ')}`.trimEnd()
  }
  return ['', title, ...rows.map(line)]
}

/** Seconds of CPU that this process has used. */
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
