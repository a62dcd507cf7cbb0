import t from 'tap'
import { call } from '../../support/sim-terminal.js'

const module = (name: string): string => `test/sim/runs/modules/${name}.sim.js`

t.test('a run that hangs is terminated and reported', async (t) => {
  const one = await call(['run', module('endless'), '--seed', '2', '--wall', '1s'])
  t.match(one, { code: 3, err: [/timed out after 1 s \(--wall\): run .*endless.sim.js --seed 2/] })
  const fine = await call(['run', 'crash', '--wall=60s'])
  t.match(fine, { code: 0 })
  t.match(fine.out.at(-1), /pass/)
  t.match(await call(['replay', 'x', '--wall', '9s']), {
    code: 64,
    err: [/expected a replay token/],
  })
  const swept = await call(['sweep', module('endless'), '--seeds', '1..3', '--wall', '2s'])
  t.equal(swept.code, 3)
  t.match(
    swept.out.join('\n'),
    /1 failed[^]*FAILED wall in 1 run: each run finishes within its time limit[^]*seed 2, at .* timed out after 2 s/,
  )
  const ended = call(['run', module('endless'), '--seed', '2', '--wall', '1m'], {
    signal: AbortSignal.timeout(500),
  })
  t.equal((await ended).code, 130)
})
