// Generates docs/reference/simulator-faults.md from the simulator's fault and figure definitions. Run `npm run docs`.
import { writeFileSync } from 'node:fs'
import { FAULTS } from '../sim/index.js'
import { FIGURES } from '../sim/plans/figures.js'
import type { Argument, FaultSpec } from '../sim/scenarios/fault-spec.js'

/** The number of faults that use each combination of argument name and description. */
const USES = new Map<string, number>()
for (const { takes } of Object.values(FAULTS)) {
  for (const [name, { says }] of Object.entries(takes)) {
    USES.set(`${name}: ${says}`, (USES.get(`${name}: ${says}`) ?? 0) + 1)
  }
}
const isShared = ([name, { says }]: [string, Argument]): boolean => {
  return (USES.get(`${name}: ${says}`) ?? 0) > 1
}

/** Formats an argument with its default value or its allowed keywords. */
function shown(argument: [string, Argument]): string {
  const [name, { says, unit, usual }] = argument
  const meaning = isShared(argument) ? '' : `: ${says}`
  if (typeof unit !== 'string') return `${code(name)}${meaning}: ${unit.map(code).join(', ')}`
  return `${code(name)}${meaning} (${code(unit === 'ms' ? `${usual}ms` : String(usual))})`
}

function code(text: string): string {
  return `\`${text}\``
}

/** Renders the faults that match the predicate as a Markdown table. */
function table(isOfKind: (spec: FaultSpec) => boolean): string {
  const rows = Object.entries(FAULTS)
    .filter(([, spec]) => isOfKind(spec))
    .map(([kind, { says, takes }]) => {
      return `| ${code(kind)} | ${says} | ${Object.entries(takes).map(shown).join('<br>')} |`
    })
  return ['| fault | what happens | arguments |', '| --- | --- | --- |', ...rows].join('\n')
}

/** Returns the Markdown source of the page. */
export function faultsPage(): string {
  const figures = Object.entries(FIGURES).map(([name, { says }]) => `| ${code(name)} | ${says} |`)
  const shared = Object.values(FAULTS).flatMap(({ takes }) =>
    Object.entries(takes).filter(isShared),
  )
  const meanings = new Set(shared.map(([name, { says }]) => `${code(name)}: ${says}`))
  return `# Faults and figures of scenarios

This page lists the faults that the [simulator](../guides/simulator.md) can inject and the figures that it measures.
\`npm run docs\` generates the page from the simulator's source code.

## Faults

Each fault is one entry in a scenario's timeline, for example \`{ at: 5s, for: 10s, loss: { from: 0..3, rate: 20% } }\`.
The tables show the default of each argument in parentheses. If an argument takes a keyword, the first keyword is the
default. Several faults share the following arguments:

${[...meanings].map((meaning) => `- ${meaning}`).join('\n')}

### Instantaneous faults

These faults apply to the selected nodes and have no duration.

${table(({ lasts }) => !lasts)}

### Faults with a duration

These faults last for the time given in \`for\`. They apply to the selected nodes, except for \`partition\`, which takes
a list of groups.

${table(({ lasts, about }) => lasts && about !== 'links')}

### Link faults

These faults last for the time given in \`for\`. They apply to packets from the nodes in \`from\` to the nodes in \`to\`.
Both lists default to all nodes.

${table(({ about }) => about === 'links')}

## Figures

In a scenario, \`expect\` sets an upper limit for a figure in every run. \`budget\` sets upper limits for the \`mean\`,
\`p50\` and \`p99\` of a figure across all runs of a sweep.

| figure | what it measures |
| --- | --- |
${figures.join('\n')}
`
}

if (process.argv.includes('--write'))
  writeFileSync('docs/reference/simulator-faults.md', faultsPage())
