// gyre catches most errors of an amendment, and a release that does no work would explain any finding.
import { rmSync } from 'node:fs'
import t from 'tap'
import { built } from '../released/releases.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { amendedCopy, AMENDMENTS } from './amendments.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { generate } from './programs/generator.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { formatFinding, TwinRuns } from './twin-runs.js'

const isAboutWork = (figure: string): boolean => /^(done|faults|crash) /.test(figure)

for (const release of new Set<string>(AMENDMENTS.map((one: any) => one.release))) {
  t.test(`the amended release ${release} finishes as much work as the current build`, async (t) => {
    const amendments = AMENDMENTS.filter((one: any) => one.release === release)
    const newFolder = amendedCopy(built(release), amendments)
    const twins = new TwinRuns({ oldFolder: process.cwd(), newFolder })
    t.teardown(async () => {
      await twins.close()
      rmSync(newFolder, { recursive: true })
    })
    for (const number of new Set(amendments.map((one: any) => one.example))) {
      const findings = await twins.compare(generate(number), isAboutWork)
      t.same(findings.map(formatFinding), [], `program ${number}`)
    }
  })
}
