// Checks that the twin runs can fail, with programs that release 2b62722a has made worse.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { built } from '../released/releases.js'
// @ts-expect-error -- The twin runs have no type declarations.
import { TwinRuns } from './twin-runs.js'

const twins = new TwinRuns({ oldFolder: built('752816d'), newFolder: built('2b62722') })
t.teardown(() => twins.close())

const known = JSON.parse(readFileSync('test/twins/known-findings.json', 'utf8'))
for (const { findings, program } of known) {
  for (const [figure, change] of Object.entries(findings)) {
    t.test(`the twin runs report that ${change}`, async (t) => {
      const isSelected = (other: string): boolean => other === figure
      const own = await twins.compare(program, isSelected)
      t.has([...own, ...(await twins.compareSaturated(isSelected))], [{ figure }])
    })
  }
}
