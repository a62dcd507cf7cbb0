import { execFileSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { entryOf } from '../exec/programs.js'

const SERVICE = `
  require('http').createServer(() => {}).listen(80)
  fetch('http://localhost').catch(({ cause }) => console.log(cause.code))`
const TWO_RUNS = `
  const { simulate } = await import('gyre/sim')
  for (const seed of [1, 2]) {
    await simulate({ nodes: 1, seed, program: (node) => node.exec(process.argv[1]) }, async (world) => {
      await world.sleep(310_000)
      console.log(...world.node(0).output)
    })
  }`

for (const [name, setup] of Object.entries({
  'a setup file has stubbed the global function': 'globalThis.fetch = () => {}',
  'node:test has mocked the global function':
    "(await import('node:test')).mock.method(globalThis, 'fetch', () => {})",
  'the global function is a bound stub': 'globalThis.fetch = (() => {}).bind()',
  'undici no longer exposes its timers': `
    const { Module } = await import('node:module')
    const resolve = Module._resolveFilename
    Module._resolveFilename = (name, ...rest) => resolve(name.replace('undici/lib', './moved'), ...rest)`,
})) {
  t.test(`an entry file's fetch times out in virtual time if ${name}`, async (t) => {
    const entry = entryOf(t, { 'main.cjs': SERVICE })
    const args = ['--input-type=module', '--eval', setup + TWO_RUNS, entry]
    t.equal(String(execFileSync(process.execPath, args)), 'UND_ERR_HEADERS_TIMEOUT\n'.repeat(2))
  })
}

t.test("the test's own copy of undici times out in every simulation", async (t) => {
  const copy = join(t.testdir(), 'undici')
  cpSync('node_modules/undici', copy, { recursive: true, dereference: true })
  const test = `const { Agent, request } = require(process.argv[1])
    async function main(world) {
      require('http').createServer(() => {}).listen(80, 'api.test')
      const options = { headersTimeout: 3_000, dispatcher: new Agent() }
      request('http://api.test', options).catch(({ code }) => console.log(code))
      await world.sleep(5_000)
    }
    import('gyre/sim').then(async ({ simulate }) => {
      for (const seed of [1, 2]) await simulate({ nodes: 1, seed }, main)
    })`
  const output = execFileSync(process.execPath, ['--eval', test, copy])
  t.equal(String(output), 'UND_ERR_HEADERS_TIMEOUT\n'.repeat(2))
})
