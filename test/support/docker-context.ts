import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Applies a service's `.dockerignore` as Docker does. A pattern starts at the root and covers the
 * contents of a folder, and the last pattern that matches decides.
 */
export function isInImage(service: string, path: string): boolean {
  const lines = readFileSync(join(service, '.dockerignore'), 'utf8').split('\n')
  const last = lines.findLast((line) => {
    const pattern = line.replace(/^!/, '').replaceAll('.', '\\.')
    const source = pattern.replaceAll(/\*\*\/|\*/g, (stars) => (stars === '*' ? '[^/]*' : '(.*/)?'))
    return /^[^#]/.test(line) && new RegExp(`^${source}(/|$)`).test(path)
  })
  return last?.startsWith('!') ?? true
}
