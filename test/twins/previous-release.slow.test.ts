import t from 'tap'
// @ts-expect-error -- The build has no type declarations.
import { buildChecked } from '../../build/checked.js'
import { built, nameOf, PREVIOUS_RELEASE } from '../released/releases.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { INTENDED_DIFFERENCES as intended } from './intended.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { REGRESSIONS } from './programs/regressions.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { CI_PROGRAMS, formatFinding, TwinRuns } from './twin-runs.js'

const release = nameOf(PREVIOUS_RELEASE)
const twins = new TwinRuns({ oldFolder: built(release), newFolder: await buildChecked(), intended })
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
  for (const [name, program] of CI_PROGRAMS) {
    t.same(
      (await twins.compare(program)).map(formatFinding),
      [],
      `npm run twins -- ${name} --reduce`,
    )
  }
  t.same((await twins.compareSaturated()).map(formatFinding), [], 'the saturated programs together')
})
