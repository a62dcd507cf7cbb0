// Turns the runner's arguments into the files that run, and the files that the arguments omit.
import { relative } from 'node:path'
import { suiteOf, SUITES, TEST_FILES } from '../suites.js'

const isUnder = (file, path) => file === path || file.startsWith(`${path}/`)

/**
 * Selects the files of the named suites that lie under the named paths. A file that is named itself is
 * selected even if it belongs to another suite.
 *
 * @param {readonly string[]} args Names of suites, and paths. The default suite is `quick`.
 * @returns {{ filesBySuite: Map<string, string[]>, omitted: string[], paths: string[], unknownPath?: string }}
 */
export function select(args) {
  const named = args.filter((name) => Object.hasOwn(SUITES, name))
  const suites = named.length > 0 ? named : ['quick']
  const paths = args
    .filter((name) => !suites.includes(name))
    .map((path) => relative('.', path).replaceAll('\\', '/'))
  const isUnderPaths = (file) => paths.some((path) => isUnder(file, path))
  const filesBySuite = new Map(
    suites.map((suite) => {
      const { files } = SUITES[suite]
      return [suite, files.filter((file) => paths.length === 0 || isUnderPaths(file))]
    }),
  )
  const selected = new Set([...filesBySuite.values()].flat())
  const omitted = []
  for (const file of TEST_FILES.filter((one) => isUnderPaths(one) && !selected.has(one))) {
    const suite = suiteOf(file)
    if (paths.includes(file)) filesBySuite.set(suite, [...(filesBySuite.get(suite) ?? []), file])
    else omitted.push(file)
  }
  const unknownPath = paths.find((path) => !TEST_FILES.some((file) => isUnder(file, path)))
  return { filesBySuite, omitted, paths, unknownPath }
}

/** Lists the files that a selection omits, followed by a command that runs them. */
export function describeOmitted({ omitted, paths }) {
  const command = ['npm test --', ...new Set(omitted.map(suiteOf)), ...paths].join(' ')
  return [
    'These files were omitted, because they belong to other suites:',
    ...omitted.map((file) => `  ${file}`),
    `To run them, use: ${command}`,
  ].join('\n')
}
