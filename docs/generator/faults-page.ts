import { FAULTS } from '../../sim/scenarios/faults.js'
import { FIGURES } from '../../sim/plans/figures.js'
import type { Argument, FaultSpec } from '../../sim/scenarios/fault-spec.js'
import { blocks, code, listItem, sentence } from './markdown.js'

/** Formats an argument with its default value. The first keyword of a list is the default. */
function formatArgument([name, { says, unit, usual }]: [string, Argument]): string {
  const values =
    typeof unit === 'string'
      ? `default ${code(unit === 'ms' ? `${usual}ms` : String(usual))}`
      : unit.map(code).join(', ')
  return listItem(`${code(name)} (${values}) · ${sentence(says)}`)
}

/** Lists the faults that match the predicate, each with its arguments. */
function faultList(matches: (spec: FaultSpec) => boolean): string {
  return Object.entries(FAULTS)
    .filter(([, spec]) => matches(spec))
    .map(([kind, { says, takes }]) => {
      const headline = `**${code(kind)}** · ${sentence(says)}`
      return listItem([headline, ...Object.entries(takes).map(formatArgument)].join('\n'))
    })
    .join('\n')
}

export function faultsPage(): string {
  const figures = Object.entries(FIGURES).map(([name, { says, needs }]) => {
    const condition = needs === undefined ? '' : ` The figure needs ${needs}.`
    return listItem(`**${code(name)}** · ${sentence(says)}${condition}`)
  })
  return blocks(
    '# Simulator faults',
    'This page lists the faults that the [simulator](../guides/simulator.md) can inject and the figures that it measures.',
    '## Faults',
    `Each fault is one entry in a scenario's timeline, for example \`{ at: 5s, for: 10s, loss: { from: 0..3, rate: 20% } }\`.
The arguments of a fault are listed below the fault. If an argument takes a keyword, the first keyword is the default.`,
    `In the [\`faults\` option](../guides/simulator.md#write-a-plan) of \`simulate\`, the same fault is
\`{ kind: 'loss', atMs: 5_000, forMs: 10_000, from: [0, 1, 2, 3], with: { rate: 0.2 } }\`. The arguments belong in \`with\`,
times are in milliseconds, and rates are fractions. Other faults select their targets with [\`nodes\` or \`groups\`](simulator-api.md#fault).`,
    '### Instantaneous faults',
    'These faults apply to the selected nodes and have no duration.',
    faultList(({ lasts }) => !lasts),
    '### Faults with a duration',
    `These faults last for the time given in \`for\`. They apply to the selected nodes, except for \`partition\`, which takes
a list of groups.`,
    faultList(({ lasts, about }) => lasts && about !== 'links'),
    '### Link faults',
    `These faults last for the time given in \`for\`. They apply to packets from the nodes in \`from\` to the nodes in \`to\`.
Both lists default to all nodes.`,
    faultList(({ about }) => about === 'links'),
    '## Figures',
    `In a scenario, \`expect\` sets an upper limit for a figure in every run. \`budget\` sets upper limits for the \`mean\`,
\`p50\` and \`p99\` of a figure across all runs of a sweep.`,
    `A run fails if it does not measure a figure that \`expect\` limits. If only some seeds measure a figure, use \`budget\`,
which covers those runs and fails if there are none. A time whose end never comes, such as a failover without a quorum,
has the value -1 and exceeds every limit.`,
    figures.join('\n'),
  )
}
