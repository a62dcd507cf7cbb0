import { formatExport } from './api-page.js'
import { blocks, headingLink } from './markdown.js'
import { type ApiItem, exportNamed } from './public-api.js'
import { ts } from './typescript.js'

const SECTIONS: readonly (readonly [title: string, names: string])[] = [
  [
    'Start a simulation',
    'simulate simulation Simulation ServiceIncident Omission SimError SimErrorCode',
  ],
  ['The world', 'SimulatedWorld Memory'],
  ['Nodes', 'SimulatedNode Disk WebHandler'],
  ['The database', 'SimulatedDatabase WriteOptions'],
  ['Planned faults', 'Fault FaultKind FaultTrigger RandomFaults'],
  ['Network rules', 'NetworkOptions Latency Rule Packet PacketVerdict PASS DELIVER DROP REJECT'],
  [
    'Linearizability',
    'History Operation unexplained Unexplained Model REGISTER RegisterInput COUNTER',
  ],
  [
    'Scenarios in code',
    'scenario ScenarioOptions ScenarioBuilder readScenario Scenario PRELUDES Prelude planOf Plan run RunOptions Outcome Violation',
  ],
]

/** The world shares its base classes with the scenarios. A test needs only these of their members. */
const INHERITED: readonly string[] = ['now', 'nodes', 'seed', 'at']

function isForTests({ name, declarations: [first] }: ApiItem): boolean {
  if (ts.getCombinedModifierFlags(first) & ts.ModifierFlags.Protected) return false
  const isShared = /simulation-kernel|safety-check-adapter/.test(first.getSourceFile().fileName)
  return !isShared || INHERITED.includes(name)
}

export function simulatorApiPage(): string {
  return blocks(
    '# Simulator API',
    `This page lists the names from \`gyre/sim\` with which you [test your service](../guides/simulator.md). The options
of \`simulate\` are described in [Configuration](configuration.md). The last section lists the names that build and run
[scenarios](../guides/simulator-scenarios.md#scenario-files).`,
    SECTIONS.map(([title]) => `- ${headingLink(title)}`).join('\n'),
    ...SECTIONS.map(([title, names]) => {
      const items = names.split(' ').map((name) => exportNamed('gyre/sim', name))
      return blocks(`## ${title}`, ...items.map((item) => formatExport(item, isForTests)))
    }),
  )
}
