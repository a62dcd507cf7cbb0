import t from 'tap'
import { EDITS, type Edit, type EditResult } from '../../entities/edit-model.js'
import { unexplained } from '../../../../sim/histories/linearizable.js'

type Step = readonly [kind: Edit['kind'], output: EditResult | undefined]

/** Checks operations that run one after the other. Each one writes its kind as the value. */
function isLinearizable(...steps: Step[]): boolean {
  const operations = steps.map(([kind, output], begin) => {
    const end = output === undefined ? Infinity : begin
    return { client: 0, key: 'ann', input: { kind, value: kind }, begin, end, output }
  })
  return unexplained(operations, EDITS) === undefined
}

t.test('an edit that has returned must not undo a later change', async (t) => {
  const cases: [edit: Step, change: Step, intact: Step, undone: EditResult][] = [
    [['delete', false], ['swap', ''], ['swap', 'swap'], ''],
    [['replace', true], ['swap', 'replace'], ['swap', 'swap'], 'replace'],
    [['overwrite', true], ['swap', 'overwrite'], ['swap', 'swap'], 'overwrite'],
    [['import', true], ['delete', true], ['swap', ''], 'import'],
    [['cancel', false], ['schedule', ''], ['cancel', true], false],
    [['retry', false], ['back off', true], ['cancel', true], false],
  ]
  for (const [edit, change, intact, undone] of cases) {
    t.ok(isLinearizable(edit, change, intact), `${edit[0]} takes effect once`)
    t.notOk(isLinearizable(edit, change, [intact[0], undone]), `${edit[0]} takes effect again`)
  }
})

t.test('an edit without a response may take effect later', async (t) => {
  t.ok(isLinearizable(['delete', undefined], ['swap', ''], ['swap', '']))
})

t.test('an import without overwrite must keep an existing entity', async (t) => {
  t.ok(isLinearizable(['swap', ''], ['import', false], ['swap', 'swap']))
  t.notOk(isLinearizable(['swap', ''], ['import', true]))
})

t.test('a retried alarm may or may not have finished', async (t) => {
  t.ok(isLinearizable(['back off', true], ['retry', true], ['retry', true], ['cancel', false]))
})
