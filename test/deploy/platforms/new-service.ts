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
