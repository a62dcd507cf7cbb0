import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import t from 'tap'

const { exports, bin } = JSON.parse(readFileSync('package.json', 'utf8'))

/** Runs a file in a process that reports the given versions. */
function runAs(versions, file) {
  const pretend = `Object.defineProperty(process, 'versions', { value: { ...process.versions, ...${JSON.stringify(versions)} } })`
  const args = [`--import=data:text/javascript,${encodeURIComponent(pretend)}`, file]
  return promisify(execFile)(process.execPath, args).catch((error) => error)
}

t.test('every entry point and the command fail at import on an older Node.js', async (t) => {
  const files = Object.values(exports).flatMap((entry) => entry.default ?? [])
  for (const file of [...files, exports['./commonjs'], bin.gyre]) {
    const { code, stderr } = await runAs({ node: '24.1.0' }, file)
    t.equal(code, 1, file)
    t.match(stderr, 'gyre requires Node.js 26 or later, but this is Node.js 24.1.0')
  }
})

t.test('the version of Node.js that Bun or Deno reports is ignored', async (t) => {
  for (const runtime of ['bun', 'deno']) {
    const result = await runAs({ node: '24.1.0', [runtime]: '2.0.0' }, exports['./ring'].default)
    t.same(result, { stdout: '', stderr: '' })
  }
})
