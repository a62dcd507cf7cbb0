// Runs the checks that take too long for CI, which runs a short form of each.
//
//     npm run test:soak                                      runs all checks
//     npm run test:soak -- --smallest                        runs all checks at their smallest size
//     npm run test:soak -- histories 'entities-*'            runs the named checks
//     npm run test:soak -- --budget 30                       divides 30 minutes between the checks
//     npm run test:soak -- --budget 30 --resume              continues with what has not passed yet
//     npm run test:soak -- memory --hours 8                  passes the remaining arguments to the check
import { buildChecked } from '../../build/checked.js'
import { CHECKS } from './checks.js'
import { parseSelection } from './selection.js'
import { runSmallestSoak } from './smallest-soak.js'
import { runSoak } from './soak.js'

const selection = parseSelection(process.argv.slice(2), Object.keys(CHECKS))
if (selection.error === undefined) {
  const build = await buildChecked()
  const [run, folder] = selection.isSmallest
    ? [runSmallestSoak, '.tap/smallest-soak']
    : [runSoak, '.tap/soak']
  const isPassed = await run(CHECKS, selection, { folder, build, print: console.log })
  process.exitCode = isPassed ? 0 : 1
} else {
  console.error(selection.error)
  process.exitCode = 64
}
