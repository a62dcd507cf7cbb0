// Adds the scenario files of the previous release to the fixtures, together with what that release reads from them.
//
//     node --import=./test/typescript.mjs test/released/record-scenarios.ts
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'
import { meaningOf, recordedScenarios, SCENARIOS_FILE } from './scenario-fixtures.js'

const release = built(PREVIOUS_RELEASE)
const { readScenario } = await import(pathToFileURL(join(release, 'dist/sim/index.js')).href)
const scenarios = recordedScenarios()
const folder = join(release, 'sim/scenarios/files')
for (const file of readdirSync(folder)) {
  const text = readFileSync(join(folder, file), 'utf8')
  if (scenarios.some((known) => known.text === text)) continue
  const meaning = meaningOf(readScenario(text, file), text)
  scenarios.push({ release: nameOf(PREVIOUS_RELEASE), file, text, meaning })
}
writeFileSync(SCENARIOS_FILE, scenarios.map((one) => `${JSON.stringify(one)}\n`).join(''))
