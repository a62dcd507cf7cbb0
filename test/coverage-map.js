// Tells tap which files to measure coverage for. Only the sources in lib/ and sim/ are measured.
// Some tests run dist/ in child processes, but dist/ contains the same code.
import { readdirSync } from 'node:fs'

const sources = ['lib', 'sim'].flatMap((dir) => {
  const files = readdirSync(dir, { recursive: true })
  return files.filter((file) => file.endsWith('.ts')).map((file) => `${dir}/${file}`)
})

/**
 * Tests that the long suite merely repeats with more iterations. The quick suite already measures
 * their coverage, and measuring it again would slow them down.
 */
const REPEATED_TESTS = /\/(fuzz|liars|many-rings)\./

export default (file) => {
  const isLong = process.env.TEST_ROUNDS === 'all'
  return isLong && REPEATED_TESTS.test(file) ? null : sources
}
