import { execFile } from 'node:child_process'
import t from 'tap'
import '../../support/children.js'

// A short version of `npm run test:soak -- services`.

t.test('clients cannot distinguish a service behind gyre from the standalone service', (t) => {
  const args = [
    '--import=./test/typescript.mjs',
    'test/adapters/sidecar/services/compare.js',
    '--short',
  ]
  execFile(process.execPath, args, (error, table, differences) => {
    t.equal(differences, '')
    t.equal(error, null)
    t.equal(table.match(/\| equal /g)?.length, 20, 'two services are each compared in two ways')
    t.end()
  })
})
