import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

/** Compiles the service of `gyre init` into a folder of this package. Its entry point is main.js. */
export function compileService(dir: string): void {
  for (const name of ['main', 'store', 'visits']) {
    const source = readFileSync(`examples/new-service/src/${name}.ts`, 'utf8')
    const options = { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.ESNext }
    writeFileSync(join(dir, `${name}.js`), ts.transpile(source, options))
  }
}
