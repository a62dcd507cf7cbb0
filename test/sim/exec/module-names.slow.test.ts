import t from 'tap'
import { running } from './programs.js'

t.test('a computed import of a missing file with a query fails as in Node.js', async (t) => {
  const code = `const name = ['./missing.mjs', 'v=1'].join('?')
    await import(name).catch(({ code }) => console.log(code))`
  t.same(await running(t, { 'main.mjs': code }), ['ERR_MODULE_NOT_FOUND'])
})

t.test('a TypeScript module can require a computed name', async (t) => {
  const code = `const name: string = ['node', 'path'].join(':')
    console.log(require(name).extname('a.txt'))`
  t.same(await running(t, { 'main.ts': code }), ['.txt'])
})
