import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { join } from 'node:path'
import t from 'tap'

// The error is uncaught, so Node.js prints the line that threw it and then the stack.
const PROGRAM = `
  const cluster = await gyre.joinCluster({ cluster: 'traces', bind: '127.0.0.1:0', seeds: [] })
  await cluster.ring('jobs').forward('missing', 'key', new Uint8Array())`

for (const [copy, load] of [
  ['the package', `import * as gyre from 'gyre'`],
  ['the CommonJS copy', `import gyre from './dist/commonjs/index.js'`],
]) {
  t.test(`an uncaught error in ${copy} shows readable code and file names`, async (t) => {
    const args = ['--input-type=module', '--eval', `${load}\n${PROGRAM}`]
    const env = { ...process.env, NODE_OPTIONS: '' }
    const options = { env, encoding: 'utf8', timeout: 60_000 } as const
    const { stderr } = spawnSync(process.execPath, args, options)
    t.match(stderr, /code: 'NO_HANDLER'/)
    t.match(
      stderr,
      /^ +.*throw new (\w+\.)?GyreError\("NO_HANDLER", .*\);$/m,
      'one formatted statement',
    )
    t.match(stderr, /at .*RequestRouter\.\w+ \(.*chunks.cluster\.js:\d+:\d+\)/)
  })
}

const runWithMaps = (...args) =>
  spawnSync(process.execPath, ['--enable-source-maps', ...args], {
    env: { ...process.env, NODE_OPTIONS: '' },
    encoding: 'utf8',
  })
const linesOf = (file) => readFileSync(file, 'utf8').split('\n')

t.test('with source maps, a stack trace names the source file and its line', async (t) => {
  const program = `import * as gyre from 'gyre'\n${PROGRAM}`
  const { stderr } = runWithMaps('--input-type=module', '--eval', program)
  const [, file, line] = /^ +at .*\((.*\.ts):(\d+):\d+\)/m.exec(stderr)
  t.match(linesOf(file)[line - 1], 'new GyreError(')
})

t.test('the map of every module leads each throw statement to its source', async (t) => {
  const files = readdirSync('dist', { recursive: true }).filter((file) => file.endsWith('.js.map'))
  const origins = files.flatMap((file) => {
    const map = new SourceMap(JSON.parse(readFileSync(join('dist', file), 'utf8')))
    return linesOf(join('dist', file.slice(0, -4))).flatMap((text, line) => {
      if (!/^ +throw /.test(text)) return []
      const { originalSource, originalLine } = map.findEntry(line, text.indexOf('throw'))
      if (!/^[./]*(lib|sim)\//.test(originalSource)) return []
      return `${file}:${line}: ${linesOf(join('dist', file, '..', originalSource))[originalLine]}`
    })
  })
  t.ok(origins.length > 100)
  t.same(
    origins.filter((text) => !text.includes('throw ')),
    [],
  )
})

t.test("with source maps, the simulator still finds the user's frame", async (t) => {
  const folder = t.testdir({
    'entry.cjs': `\nrequire('node:child_process').spawn('true')`,
    'main.mjs': `import { simulate } from 'gyre/sim'
      const program = (node) => node.exec(new URL('entry.cjs', import.meta.url))
      await simulate({ nodes: 1, seed: 1, program }, (world) => world.sleep(1_000))`,
  })
  t.match(runWithMaps(join(folder, 'main.mjs')).stderr, /tried to .* at \S*entry\.cjs:2:\d+, which/)
})

t.test('every chunk is named after its sources', async (t) => {
  const generated = readdirSync('dist/chunks').filter((name) => /^chunk|[A-Z]|-\d/.test(name))
  t.same(generated, [])
})
