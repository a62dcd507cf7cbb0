import t from 'tap'
import { EXPERIMENTS } from '../../experiments/index.js'
import { checkExperiments, SAFETY_EXPERIMENTS } from './reduced-runs.js'

t.test('every published experiment passes with its reduced parameters', (t) => {
  const testedInCi = [...SAFETY_EXPERIMENTS, 'negative-controls']
  const names = EXPERIMENTS.map(({ name }) => name).filter((name) => !testedInCi.includes(name))
  return checkExperiments(t, names)
})
