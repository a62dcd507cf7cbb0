import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { run } from '../../../../sim/index.js'
import { planOf } from '../../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../../sim/scenarios/scenario-file.js'
import { rounds } from '../../../support/rounds.js'
import { call } from '../../../support/sim-terminal.js'

const CUT = 'partition: [[0..3], [4, 5]]'

function yamlOf(ring: string, ...faults: string[]) {
  const timeline = faults.map((fault) => `{ at: 8s, for: 20s, ${fault} }`)
  return `nodes: 6\nfor: 30s\nring: { slots: 16, ${ring} }\ntimeline: [${timeline}]\n`
}
const play = (yaml: string, seed = 1) => run(planOf(readScenario(yaml, 'cut.yaml'), seed), seed)

t.test('a scenario measures how long the largest side reaches no owner', async (t) => {
  const cases = [
    [20_000, 20_000, 'mode: lease', CUT],
    [20_000, 20_000, 'mode: lease', 'partition: [[0..2], [3..5]]'],
    [20_000, 20_000, 'mode: majority, voters: 3..5', CUT],
    [2_000, 8_000, 'mode: lease', CUT, 'store: [4, 5]'],
    [2_000, 8_000, 'mode: majority, voters: [0, 2, 4]', CUT],
    [500, 8_000, 'mode: available', CUT],
    [0, 0, 'mode: lease, participants: 0..3', CUT],
    [0, 0, 'mode: lease', 'bridge: 2'],
  ] as const
  for (const [least, most, ring, ...faults] of cases) {
    const { verdict, figures } = play(yamlOf(ring, ...faults))
    const ms = figures.unreachableMaxMs
    t.ok(least <= ms && ms <= most, `${ring} with ${faults} gives ${ms} ms`)
    t.equal(verdict, 'pass')
  }
})

t.test('unreachable owners appear in the summary, and fail only a limit', async (t) => {
  const file = join(t.testdir(), 'cut.yaml')
  writeFileSync(file, yamlOf('mode: lease', CUT))
  const { code, out } = await call(['run', file])
  t.equal(code, 0)
  t.match(
    out.join('\n'),
    /largest side cannot reach an owner of some slots for up to 20 s[^]*store/,
  )
  writeFileSync(file, `${yamlOf('mode: lease', CUT)}expect: { unreachableMaxMs: 5s }`)
  const limited = await call(['run', file])
  t.equal(limited.code, 5)
  t.match(limited.out.join('\n'), /at 13(\.1)? s: unreachableMaxMs: expected at most 5 s, got 20 s/)
})

t.test('minorityWait keeps the smaller side from taking over', async (t) => {
  const [eager, waiting] = ['', 'minorityWait: 60s'].map((ring) => play(yamlOf(ring, CUT)))
  t.equal(waiting.verdict, 'pass')
  t.ok(waiting.figures.dualMs < 0.6 * eager.figures.dualMs)
  t.throws(() => play(yamlOf('mode: lease, minorityWait: 1s')), /cut.yaml.*mode "available"/)
  t.throws(() => play(yamlOf('minorityWait: 1500m')), /cut.yaml/)
})

t.test('the checks allow for the wait of a minority', async (t) => {
  const ring = 'nodes: 6\nring: { slots: 16, minorityWait: 300s }\n'
  const { violations, figures } = play(`${ring}for: 10s\ntimeline: [{ at: 8s, kill: 2..5 }]`)
  t.same(violations, [])
  t.ok(figures.unownedMaxMs >= 300_000)
  for (let seed = 1; seed <= rounds(60, 1); seed++) {
    t.same(
      play(`${ring}for: 40s\nswarm: { faults: 5 }`, seed).violations,
      [],
      `seed ${seed} passes`,
    )
  }
})
