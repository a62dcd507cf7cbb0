import { readFileSync } from 'node:fs'
import { fixturesOf } from './releases.js'

/** Each line is a distinct scenario file of some release, with its meaning. */
export const SCENARIOS_FILE = fixturesOf('scenarios.jsonl')

export const recordedScenarios = () =>
  readFileSync(SCENARIOS_FILE, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line))

/** Returns a scenario as plain JSON. A swarm that lists no kinds of faults gets those of the running release. */
export function meaningOf(scenario, text) {
  const isImplied = (name) => name === 'kinds' && !text.includes('kinds:')
  const json = JSON.stringify(scenario, (name, value) => {
    if (isImplied(name)) return undefined
    return value === Infinity ? 'Infinity' : value
  })
  return JSON.parse(json)
}
