import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { forbiddenExit } from '../../../../sim/simulate/context/global-replacements.js'

t.test('process.exit ends the real process only outside a simulation', async (t) => {
  const codes: number[] = []
  const exit = forbiddenExit((code) => codes.push(code))
  await simulate({ nodes: 1 }, async () => {
    t.throws(() => exit(1), { code: 'USAGE', message: /called process.exit/ })
  })
  exit(2)
  t.same(codes, [2])
})
