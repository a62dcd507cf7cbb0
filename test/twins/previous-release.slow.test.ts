import t from 'tap'
import { built, nameOf, PREVIOUS_RELEASE } from '../released/releases.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { generate } from './programs/generator.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { REGRESSIONS } from './programs/regressions.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { FIXED_PROGRAMS, formatFinding, TwinRuns } from './twin-runs.js'

const release = nameOf(PREVIOUS_RELEASE)
const twins = new TwinRuns({ oldFolder: built(release), newFolder: process.cwd(), release })
t.teardown(() => twins.close())

for (const [regression, { title, limits }] of Object.entries<any>(REGRESSIONS)) {
  t.test(title, async (t) => {
    const [, figures] = await twins.measure({ regression })
    for (const [figure, [min, max]] of Object.entries<number[]>(limits)) {
      const value = figures[figure] ?? 0
      t.ok(value >= min && value <= max, `${figure} is ${value}, and must be ${min} to ${max}`, {
        figures,
      })
    }
    t.same((await twins.compare({ regression })).map(formatFinding), [], `no worse than ${release}`)
  })
}

t.test(`no generated program is worse than on ${release}`, async (t) => {
  for (let number = 1; number <= FIXED_PROGRAMS; number++) {
    const findings = await twins.compare(generate(number))
    t.same(findings.map(formatFinding), [], `npm run twins -- ${number} --strict --reduce`)
  }
})
