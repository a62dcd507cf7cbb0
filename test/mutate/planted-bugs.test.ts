import { readFileSync } from 'node:fs'
import t from 'tap'
import { BUGS, mutantOf } from './bug-list.js'
import { verdictOn } from './verdict.js'

// Only the soak plants these bugs, so a change of their code would otherwise go unnoticed.
t.test('every planted bug matches one place in its source file, and has a test', async (t) => {
  for (const [name, { test, title }] of Object.entries(BUGS)) {
    t.doesNotThrow(() => mutantOf(name), name)
    t.ok(title.test(readFileSync(test, 'utf8')), `${test} has the test ${title}`)
  }
})

t.test('only a failed assertion counts as the detection of a bug', async (t) => {
  const passed = { status: 0, stdout: 'ok 1 - sum\n' }
  const failed = (title) => ({ status: 1, stdout: `    not ok 1 - ${title}\n` })
  const bug = { test: 'a.ts' }
  t.same(verdictOn(bug, passed, failed('sum')), [true, 'sum'])
  t.same(verdictOn(bug, passed, passed), [false, 'a.ts passes'])
  t.same(verdictOn(bug, passed, failed('timeout!')), [false, 'a.ts times out'])
  t.same(verdictOn(bug, passed, { status: 1, stdout: '' }), [false, 'a.ts crashes'])
  t.same(verdictOn(bug, failed('sum'), failed('sum')), [false, 'a.ts fails without the bug: sum'])
  t.equal(verdictOn({ ...bug, invariant: 'one owner' }, passed, failed('sum'))[0], false)
})
