import t from 'tap'
import { suiteOf, TEST_FILES } from '../suites.js'
import { describeOmitted, select } from './selection.js'

const FOLDER = 'test/adapters/http'
const filesOf = (args) => [...select(args).filesBySuite.values()].flat().toSorted()

t.test('a named file runs once and in its own suite, whichever suite is named', async (t) => {
  const wrong = TEST_FILES.filter((file) => {
    const args = ['quick', `./${file}`]
    return String(filesOf(args)) !== file || !select(args).filesBySuite.get(suiteOf(file))?.length
  })
  t.same(wrong, [])
})

t.test('a folder lists its omitted files, and the printed command runs them', async (t) => {
  const inFolder = TEST_FILES.filter((file) => file.startsWith(`${FOLDER}/`))
  const selection = select(['quick', FOLDER])
  t.ok(selection.omitted.length > 0)
  t.same([...filesOf(['quick', FOLDER]), ...selection.omitted].toSorted(), inFolder)

  const lines = describeOmitted(selection).split('\n')
  t.same(
    lines.slice(1, -1).map((line) => line.trim()),
    selection.omitted,
  )
  const args = lines.at(-1).split('npm test -- ')[1].split(' ')
  t.same(filesOf(['quick', ...args]), inFolder)
})

t.test('a suite without a path omits nothing', async (t) => {
  t.same(select(['quick']).omitted, [])
  t.same(select([FOLDER]), select(['quick', FOLDER]), 'the default suite is quick')
})

t.test('a path without a test file is reported', async (t) => {
  t.equal(select(['quick', FOLDER, 'test/adapters/ht']).unknownPath, 'test/adapters/ht')
  t.equal(select(['quick', FOLDER]).unknownPath, undefined)
})
