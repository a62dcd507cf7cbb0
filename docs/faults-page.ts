// Makes docs/reference/simulator-faults.md from the tables that the simulator reads scenarios with: `npm run docs`.
import { writeFileSync } from 'node:fs'
import { FAULTS } from '../sim/index.js'
import { FIGURES } from '../sim/plans/figures.js'
import type { Argument, FaultSpec } from '../sim/scenarios/fault-spec.js'

/** How many faults have an argument of this name and meaning. */
const USES = new Map<string, number>()
for (const { takes } of Object.values(FAULTS)) {
  for (const [name, { says }] of Object.entries(takes)) {
    USES.set(`${name}: ${says}`, (USES.get(`${name}: ${says}`) ?? 0) + 1)
  }
}
const isShared = ([name, { says }]: [string, Argument]): boolean => {
  return (USES.get(`${name}: ${says}`) ?? 0) > 1
}

/** An argument as a scenario has it, with what it may be: `ms` (`50ms`) or `way`: `both`, `in`, `out`. */
function shown(argument: [string, Argument]): string {
  const [name, { says, unit, usual }] = argument
  const meaning = isShared(argument) ? '' : `: ${says}`
  if (typeof unit !== 'string') return `${code(name)}${meaning}: ${unit.map(code).join(', ')}`
  return `${code(name)}${meaning} (${code(unit === 'ms' ? `${usual}ms` : String(usual))})`
}

function code(text: string): string {
  return `\`${text}\``
}

/** The faults of one kind, as a table. */
function table(isOfKind: (spec: FaultSpec) => boolean): string {
  const rows = Object.entries(FAULTS)
    .filter(([, spec]) => isOfKind(spec))
    .map(([kind, { says, takes }]) => {
      return `| ${code(kind)} | ${says} | ${Object.entries(takes).map(shown).join('<br>')} |`
    })
  return ['| fault | what happens | arguments |', '| --- | --- | --- |', ...rows].join('\n')
}

/** The whole page. */
export function faultsPage(): string {
  const figures = Object.entries(FIGURES).map(([name, { says }]) => `| ${code(name)} | ${says} |`)
  const shared = Object.values(FAULTS).flatMap(({ takes }) =>
    Object.entries(takes).filter(isShared),
  )
  const meanings = new Set(shared.map(([name, { says }]) => `${code(name)}: ${says}`))
  return `# Faults and figures of scenarios

For the [simulator](../guides/simulator.md). Made from its code by \`npm run docs\`.

## Faults

A fault is an entry of a timeline: \`{ at: 5s, for: 10s, loss: { from: 0..3, rate: 20% } }\`. Defaults are in brackets;
of words it is the first.
${[...meanings].join('; ')}.

At once, at the nodes:

${table(({ lasts }) => !lasts)}

For a time (\`for\`), at the nodes, or a list of sides:

${table(({ lasts, about }) => lasts && about !== 'links')}

For a time, between the nodes \`from\` and \`to\`, or all:

${table(({ about }) => about === 'links')}

## Figures

\`expect:\` has the greatest value of a figure in each run, \`budget:\` the greatest \`mean\`, \`p50\` and \`p99\` over the runs
of a sweep.

| figure | what it measures |
| --- | --- |
${figures.join('\n')}
`
}

if (process.argv.includes('--write'))
  writeFileSync('docs/reference/simulator-faults.md', faultsPage())
