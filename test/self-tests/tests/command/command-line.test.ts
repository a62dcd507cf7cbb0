import t from 'tap'
import { simCommand } from '../../../../sim/command/command.js'
import { call } from '../../../support/sim-terminal.js'

t.test('the list names the experiments, which the soak runs from it', async (t) => {
  const list = JSON.parse((await call(['list', '--json'])).out[0])
  const namesOf = (topic: string): string[] => list[topic].map(({ name }) => name)
  t.ok(namesOf('scenarios').includes('partition'))
  t.ok(namesOf('experiments').includes('negative-controls'))
  t.ok(namesOf('simulations').includes('entities-faults'))
  t.ok(namesOf('bugs').includes('no-refute'))
})

t.test('gyre sim rejects the additional commands, and its help names their place', async (t) => {
  for (const line of [
    'explore',
    'bench',
    'list bugs',
    'run failover',
    'run crash --plant no-refute',
  ]) {
    const { code, err } = await call(line.split(' '), { command: simCommand })
    t.match({ code, err }, { code: 64, err: [/see 'gyre sim --help'/] }, line)
  }
  const { out } = await call(['--help'], { command: simCommand })
  t.match(out[0], /'npm run sim' in a clone/)
})
