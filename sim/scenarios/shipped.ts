import { readdirSync, readFileSync } from 'node:fs'
import { readScenario } from './scenario-file.js'
import type { Scenario } from './scenario.js'

const FILES = new URL('./files/', import.meta.url)

/** Returns the scenarios that are included in the package, sorted by file name. */
export function shippedScenarios(): Scenario[] {
  return readdirSync(FILES)
    .toSorted()
    .map((file) => readScenario(readFileSync(new URL(file, FILES), 'utf8'), file))
}
