// Generates proto/gyre.js and proto/gyre.d.ts from proto/gyre.proto: `node proto/generate.js [outDir]`.
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freeze } from './frozen.js'

const here = dirname(fileURLToPath(import.meta.url))
const out = process.argv[2] ?? here
const script = join(out, 'gyre.js')
const pbjs = createRequire(import.meta.url).resolve('protobufjs-cli/bin/pbjs')
const flags =
  '-t static-module -w esm --no-convert --no-verify --no-delimited --no-typeurl --no-service'
const write = (...more) => {
  const output = ['-o', script, join(here, 'gyre.proto')]
  execFileSync(process.execPath, [pbjs, ...flags.split(' '), ...more, ...output], {
    stdio: 'inherit',
  })
}
// pbjs needs JSDoc comments to derive the type declarations. Run it a second time to generate the
// code without those comments.
write('--dts')
write('--no-comments')
// All messages share the default of a field, and users' code receives that default as an empty body. A view of the
// pool of Node.js cannot be transferred to another thread, which would detach the body of every later message.
const code = readFileSync(script, 'utf8')
writeFileSync(
  script,
  code.replaceAll('.body = $util.newBuffer([])', '.body = $util.newBuffer(1).subarray(0, 0)'),
)
freeze()
