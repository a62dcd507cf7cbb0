import { didYouMean } from '../../lib/base/option-validation.js'
import { type Terminal, wrapText } from '../../lib/terminal/index.js'
import { CHECK_DESCRIPTIONS } from '../checks/index.js'
import { SimError } from '../plans/sim-error.js'
import { shippedScenarios } from '../scenarios/shipped.js'
import type { SimFlags } from './flags.js'
import { EXIT } from './exit-codes.js'

/** The width of the output if it is not a terminal. */
const DEFAULT_COLUMNS = 80
/** The descriptions get at least this width, even in a very narrow terminal. */
const MIN_TEXT_COLUMNS = 20

interface Entry {
  readonly name: string
  readonly says: string
  readonly source?: string
  readonly expected?: string
}

export type Topics = Readonly<
  Record<string, { readonly says: string; entries(): readonly Entry[] }>
>

const TOPICS: Topics = {
  scenarios: {
    says: 'tests of how a cluster recovers from injected faults',
    entries: shippedScenarios,
  },
  checks: {
    says: 'safety (S) and ring (R) checks, which apply throughout a run, and liveness (L) checks, which apply at its end',
    entries: () => Array.from(CHECK_DESCRIPTIONS, ([name, says]) => ({ name, says })),
  },
}

const OWN_FILES: readonly Entry[] = [
  { name: 'FILE.js', says: 'your service, in a file that exports simulation() from gyre/sim' },
  { name: 'FILE.yaml', says: 'your own scenario of a cluster and its faults' },
]

const COMMON_SCENARIOS: ReadonlySet<string> = new Set([
  'crash',
  'hang',
  'kill',
  'leases',
  'majority',
  'partition',
  'rolling-restart',
  'usual-changes',
  'usual-failures',
])

/** Returns `gyre sim list`, which prints an overview, or all entries of one topic. */
export function listCommand(
  moreTopics: Topics = {},
): (topic: string | undefined, flags: SimFlags, terminal: Terminal) => number {
  const topics = { ...TOPICS, ...moreTopics }
  return (topic, flags, terminal) => {
    if (topic !== undefined && !Object.hasOwn(topics, topic)) {
      const names = Object.keys(topics)
      throw new SimError(
        'USAGE',
        `unexpected argument "${topic}"; the topics are ${names.join(', ')}${didYouMean(topic, names)}`,
      )
    }
    if (flags.json) {
      if (topic !== undefined) throw new SimError('USAGE', 'list --json does not accept a topic')
      printJson(topics, terminal)
    } else if (topic === undefined) printOverview(topics, terminal)
    else printSection(`${topic}: ${topics[topic].says}`, topics[topic].entries(), terminal)
    return EXIT.pass
  }
}

function printJson(topics: Topics, terminal: Terminal): void {
  const lists = Object.entries(topics).map(([topic, { entries }]) => {
    return [
      topic,
      entries().map(({ name, says, source, expected }) => ({ name, says, source, expected })),
    ]
  })
  const checks = Object.fromEntries(CHECK_DESCRIPTIONS)
  terminal.out(JSON.stringify({ ...Object.fromEntries(lists), checks }))
}

function printOverview(topics: Topics, terminal: Terminal): void {
  const common = shippedScenarios()
    .filter(({ name }) => COMMON_SCENARIOS.has(name))
    .map(({ name, says }) => ({ name, says }))
  const lists = Object.entries(topics).map(([name, { says }]) => ({ name, says }))
  printSection(
    "Run your own test with 'gyre sim run FILE' or 'gyre sim sweep FILE':",
    OWN_FILES,
    terminal,
  )
  terminal.out('')
  printSection("Run a common scenario with 'gyre sim run NAME':", common, terminal)
  terminal.out('')
  printSection("Show a complete list with 'gyre sim list TOPIC':", lists, terminal)
}

function printSection(heading: string, entries: readonly Entry[], terminal: Terminal): void {
  const columns = terminal.columns || DEFAULT_COLUMNS
  const margin = Math.max(...entries.map(({ name }) => name.length)) + 4
  const textColumns = Math.max(MIN_TEXT_COLUMNS, columns - margin)
  for (const line of wrapText(heading, columns, '')) terminal.out(line)
  for (const { name, says, source, expected } of entries) {
    const paragraphs = [says, source && `source: ${source}`, expected && `expected: ${expected}`]
    const lines = paragraphs.flatMap((text) => (text ? wrapText(text, textColumns, '') : []))
    lines.forEach((line, i) => terminal.out((i === 0 ? `  ${name}` : '').padEnd(margin) + line))
  }
}
