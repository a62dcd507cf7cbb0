import t from 'tap'
import { bugNamed, catalogue } from '../../../sim/runs/catalogue.js'

t.test('without the self-tests, a request for a bug points to the repository', async (t) => {
  t.intercept(catalogue, 'bugs', { value: new Map() })
  t.throws(() => bugNamed('no-refute'), {
    code: 'USAGE',
    message: /"no-refute", because the package contains no injectable bugs; use 'npm run sim'/,
  })
})
