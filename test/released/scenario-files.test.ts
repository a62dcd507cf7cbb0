import t from 'tap'
import { readScenario } from '../../sim/scenarios/scenario-file.js'
import { meaningOf, recordedScenarios } from './scenario-fixtures.js'

t.test('the scenario files of every release keep their meaning', async (t) => {
  const scenarios = recordedScenarios()
  t.equal(scenarios[0].release, '3a62dcc')
  for (const { release, file, text, meaning } of scenarios) {
    t.strictSame(meaningOf(readScenario(text, file), text), meaning, `${file} of ${release}`)
  }
})
