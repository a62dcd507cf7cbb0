import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import t from 'tap'
import { prepareReplay, readTokenArgument } from '../../../sim/runs/token-file.js'

const LONGEST_ARGUMENT = 'a'.repeat(7_500)
const LONG_TOKEN = `${LONGEST_ARGUMENT}b`

/** Runs synchronous code in an empty working directory. */
function inEmptyFolder(t, run) {
  const before = process.cwd()
  process.chdir(t.testdir())
  try {
    run()
  } finally {
    process.chdir(before)
  }
}

t.test('a token that fits into a command line needs no file', async (t) => {
  inEmptyFolder(t, () => {
    t.equal(prepareReplay(LONGEST_ARGUMENT), `gyre sim replay ${LONGEST_ARGUMENT}`)
    t.same(readdirSync('.'), [])
    t.equal(readTokenArgument(LONGEST_ARGUMENT), LONGEST_ARGUMENT)
  })
})

t.test('a longer token is saved, or printed if the file cannot be written', async (t) => {
  inEmptyFolder(t, () => {
    const command = prepareReplay(LONG_TOKEN)
    const [file] = readdirSync('.')
    t.equal(command, `gyre sim replay ${file}`)
    t.equal(readTokenArgument(file), `${LONG_TOKEN}\n`)

    rmSync(file)
    t.throws(() => readTokenArgument(file), { code: 'USAGE', message: /cannot read/ })
    mkdirSync(file)
    t.ok(prepareReplay(LONG_TOKEN).endsWith(`as ${file}:\n${LONG_TOKEN}`))
  })
})
