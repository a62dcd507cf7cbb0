import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

/** Compiles the service of `gyre init` into a folder of this package. Its entry point is main.js. */
export function compileService(dir: string): void {
  for (const file of readdirSync('examples/new-service/src')) {
    const source = readFileSync(`examples/new-service/src/${file}`, 'utf8')
    const options = { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.ESNext }
    writeFileSync(join(dir, file.replace(/ts$/, 'js')), ts.transpile(source, options))
  }
}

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
