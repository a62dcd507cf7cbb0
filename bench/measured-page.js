// Makes docs/reference/benchmarks.md, and the figures of the README, from the newest result of each benchmark in bench/results:
// `npm run docs`.
// Without --write it only says whether they are as it would make them.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { BENCHMARKS } from './benchmarks.js'
import { span } from './sharding.js'

const FOLDER = 'bench/results'
const files = readdirSync(FOLDER).toSorted()
const results = Object.assign(
  {},
  ...files.map((file) => JSON.parse(readFileSync(`${FOLDER}/${file}`, 'utf8'))),
)

const measured = Object.entries(BENCHMARKS).filter(([name]) => name in results)
const tables = measured.map(([name, { describe }]) => {
  const lines = describe(results[name])
  return `\`npm run bench -- ${name}\`\n\n\`\`\`\n${lines.join('\n').trim()}\n\`\`\`\n`
})

const page = `# Measured

Made by \`npm run docs\` from ${FOLDER}, the newest of each: one machine with 2 shared cores. Each table has its command above it.

${tables.join('\n')}
## Longer runs

- 6 members for an hour, one killed, stopped or restarted every two minutes (\`npm run test:soak -- memory\`): 3 of 208,157
  requests failed, all under way at a killed member; the heap grew by 0.8 MB.
- A rolling restart of four HTTP processes under 1,000 requests a second: 0 failed (\`test/long/sessions.test.ts\`).
- A simulated host is gone: the first of 8 / 64 / 1,000 members knows after 2.6 / 2.9 / 2.9 s (median), with
  memberlist's defaults after 5.8 / 8.9 / 13.6 s (\`npx gyre sim run memberlist-crash\`).
`

const { agents, ring, forward, sharding } = results
const { memberlist } = agents
const whole = (figure) => Math.round(figure).toLocaleString('en')
const million = ({ middle }) => `${(middle / 1e6).toFixed(1)} M`
const idleOf = (one) =>
  [one.youngIdleCpuPercent, one.idleCpuPercent].map((figure) => figure.toFixed(2)).join(', ')
/** The README's table: measured beside what people know, also where that is better. */
const rows = [
  ['measured on 2 shared cores', 'gyre', 'others'],
  [
    `\`kill -9\` of one of ${agents.nodes} processes known to all`,
    `${whole(agents.killMedianMs)} ms`,
    `memberlist ${whole(memberlist.killMedianMs)}${agents.serf ? `, Serf ${whole(agents.serf.killMedianMs)}` : ''}`,
  ],
  [
    'healthy members declared dead meanwhile',
    whole(agents.falseFaulty),
    `memberlist ${whole(memberlist.falseFaulty)}`,
  ],
  [
    `${agents.nodes} processes see each other after`,
    `${whole(agents.joinMs)} ms`,
    `memberlist ${whole(memberlist.joinMs)}`,
  ],
  [
    'memory of a member',
    `${whole(agents.residentMb)} MB`,
    `memberlist ${whole(memberlist.residentMb)}`,
  ],
  [
    'idle CPU of a member, % of a core: first minute, later',
    idleOf(agents),
    `memberlist ${idleOf(memberlist)}`,
  ],
  [
    'requests a second between two processes',
    whole(forward.gyre.perSecond),
    `Moleculer ${whole(forward.moleculer.perSecond)}`,
  ],
  [
    'owners of short keys looked up a second',
    million(ring.lookups),
    `consistent-hash ${million(ring.consistentHash)}, hashring ${million(ring.hashring)}`,
  ],
]
if (sharding?.effect !== undefined) {
  const { gyre, effect } = sharding
  rows.push([
    "`kill -9` of a key's only owner: next answer",
    `${span(gyre.majorityKillMs)} s`,
    `@effect/cluster ${span(effect.killMs)}, with quick settings ${span(effect.quickKillMs)}`,
  ])
}
const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
const line = (cells) => `| ${cells.map((cell, i) => cell.padEnd(widths[i])).join(' | ')} |`
const [head, ...body] = rows
const figures = [line(head), line(widths.map((width) => '-'.repeat(width))), ...body.map(line)]
const readme = readFileSync('README.md', 'utf8').replace(
  /(?<=\n)\| measured on [^]*?\n(?=\n)/,
  `${figures.join('\n')}\n`,
)

for (const [path, text] of [
  ['docs/reference/benchmarks.md', page],
  ['README.md', readme],
]) {
  if (readFileSync(path, 'utf8') === text) continue
  if (process.argv.includes('--write')) writeFileSync(path, text)
  else {
    console.error(`${path} has other figures than ${FOLDER}: npm run docs`)
    process.exitCode = 1
  }
}
