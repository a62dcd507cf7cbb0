// Measures entities with real processes: crashes, restarts, throughput and memory.
//
//     npm run bench -- entities --set parts=kills,rolling --set stores=memory --set kills=8
//     npm run bench -- entities --set parts=release --set stores=memory
//     npm run bench -- entities --set parts=waiting --set stores=memory,sqlite,redis,postgres
//     npm run bench -- entities --set parts=steady,deploys,types --set compare=1
//
// `DEFAULTS` lists the settings. The exit code is 1 if a part fails or a guarantee is violated.
import { COMPARED_RELEASE } from '../baseline.js'
import { formatNumber, median, table } from '../report.js'
import { measureHeap, measureSqliteThroughput, measureThroughput, WORKLOADS } from './costs.js'
import {
  measureAgainstRelease,
  measureKills,
  measurePauses,
  measureRollingRestarts,
  measureScale,
  measureSqliteKills,
} from './crashes.js'
import { measureCallIds } from './call-ids.js'
import { describeDeploys, measureDeploys } from './deploys.js'
import { measureListing } from './listing.js'
import { measureLogs } from './logs.js'
import { describeMessages, measureMessages } from './messages.js'
import { describeSteady, measureSteady } from './steady.js'
import { describeTasks, measureTasks } from './tasks.js'
import { describeTypes, measureTypes } from './types.js'
import { describeWaiting, measureWaiting } from './waiting.js'
import { describeWatchers, measureWatchers } from './watchers.js'

const LABELS = {
  memory: 'Entities, memory store',
  earlier: 'Entities, memory store, earlier release',
  sqlite: 'Entities, SQLite store',
  redis: 'Entities, Redis store',
  postgres: 'Entities, PostgreSQL store',
  redlock: 'Redis with redlock',
  'redlock-tuned': 'Redis with redlock, tuned',
  workerd: 'Durable Objects in workerd',
}
const label = (system) => LABELS[system] ?? system

const VIOLATIONS = ['lost', 'duplicated', 'failed', 'inconsistent']
const COUNT_HEADINGS = ['Calls', 'Lost', 'Duplicated', 'Failed', 'Inconsistent']
const countsOf = (result) => ['calls', ...VIOLATIONS].map((name) => formatNumber(result[name]))

function describeKills(stores) {
  const rows = Object.entries(stores).flatMap(([store, clusters]) => {
    return clusters.map((result) => {
      return [label(store), String(result.members), String(result.kills), ...countsOf(result)]
    })
  })
  return table('Calls while processes are killed', [
    ['System', 'Members', 'Kills', ...COUNT_HEADINGS],
    ...rows,
  ])
}

function describeSqliteKills(stores) {
  const rows = Object.entries(stores).map(([store, result]) => {
    return [label(store), String(result.kills), String(result.totalKills)].concat(countsOf(result))
  })
  return table('Calls while four processes on one file are killed', [
    ['System', 'Kills of one', 'Kills of all', ...COUNT_HEADINGS],
    ...rows,
  ])
}

function describeRollingRestarts(stores) {
  const rows = Object.entries(stores).map(([store, result]) => {
    return [label(store), String(result.restarts)].concat(
      countsOf(result),
      formatNumber(result.slowestMs),
    )
  })
  return table('Calls during rolling restarts', [
    ['System', 'Restarts', ...COUNT_HEADINGS, 'Slowest call (ms)'],
    ...rows,
  ])
}

function describePauses({ forward, few, many }) {
  const row = (name, result, baseline) => [
    name,
    formatNumber(median(result.slowestMs)),
    formatNumber(baseline && median(result.slowestMs) / median(baseline.slowestMs), 2),
    formatNumber(Math.max(...result.slowestMs)),
    formatNumber(result.repairMs),
    formatNumber(result.rejoinMs),
  ]
  const withEntities = ({ entities }) => `Memory store, ${formatNumber(entities)} entities of 1 kB`
  return table(`Slowest call per kill, over ${forward.slowestMs.length} kills (ms)`, [
    ['System', 'Median', '÷ previous row', 'Maximum', 'Time to stabilise', 'Median during rejoin'],
    row('Idempotent `forward`, without state', forward),
    row(withEntities(few), few, forward),
    row(withEntities(many), many, few),
  ])
}

function describeAgainstRelease({ release, kills, stores }) {
  const rows = Object.entries(stores).map(([store, { current, earlier }]) => {
    const [now, then] = [current.slowestMs, earlier.slowestMs]
    return [
      label(store),
      formatNumber(median(now)),
      formatNumber(median(then)),
      formatNumber(median(now) / median(then), 2),
      formatNumber(Math.max(...now)),
      formatNumber(Math.max(...then)),
    ]
  })
  return table(`Slowest call per kill, over ${kills} kills of each build (ms)`, [
    ['System', 'Median', `Median of ${release}`, 'Ratio', 'Maximum', `Maximum of ${release}`],
    ...rows,
  ])
}

/** The rows that compare a store with a peer. */
const RATIOS = [
  ['Memory store ÷ redlock', 'memory', 'redlock'],
  ['Memory store ÷ tuned redlock', 'memory', 'redlock-tuned'],
  ['Memory store ÷ earlier release', 'memory', 'earlier'],
  ['SQLite store ÷ workerd', 'sqlite', 'workerd'],
]

function describeThroughput(systems, title = 'Calls per second with 64 callers') {
  const headings = WORKLOADS.map(({ keys, processes }) => {
    const callers = processes === 1 ? '1 process' : `${processes} processes`
    return `${keys === 1 ? '1 key' : `${formatNumber(keys)} keys`}, ${callers}`
  })
  const rows = (format) => {
    return Object.entries(systems).map(([system, results]) =>
      [label(system)].concat(results.map(format)),
    )
  }
  const ratios = RATIOS.filter(([, store, peer]) => store in systems && peer in systems).map(
    ([name, store, peer]) => {
      const ratio = ({ perSecond }, at) => formatNumber(perSecond / systems[peer][at].perSecond, 2)
      return [name].concat(systems[store].map(ratio))
    },
  )
  return [
    ...table(title, [
      ['System', ...headings],
      ...rows(({ perSecond }) => formatNumber(perSecond)),
      ...ratios,
    ]),
    ...table('Median latency (ms) / CPU time of all processes per call (µs)', [
      ['System', ...headings],
      ...rows(
        ({ medianMs, cpuMicros }) => `${formatNumber(medianMs, 1)} / ${formatNumber(cpuMicros)}`,
      ),
    ]),
  ]
}

function describeHeap({ entities, totalBytes, stateBytes }) {
  return table(`Heap per idle entity on its owner, with ${formatNumber(entities)} entities`, [
    ['Measurement', 'Value'],
    ['Total, including the memory store (bytes)', formatNumber(totalBytes)],
    ['Beyond the state (bytes)', formatNumber(totalBytes - stateBytes)],
  ])
}

function describeScale(result) {
  const row = (name, { ms, blockMs, blockCpuMs, gcMs }) => {
    return [
      name,
      formatNumber(ms / 1_000, 1),
      ...[blockMs, blockCpuMs, gcMs].map((one) => formatNumber(one)),
    ]
  }
  const size = `${formatNumber(result.entities)} entities of 100 bytes on three members`
  return [
    ...table(`Event loop with ${size}`, [
      [
        'Phase',
        'Duration (s)',
        'Longest block (ms)',
        'Most CPU time in a block (ms)',
        'Longest GC pause (ms)',
      ],
      row('Creating the entities', result.fill),
      row('Failover and repair after a kill', result.failover),
      row('Rejoining and rebalancing', result.rejoin),
    ]),
    ...table(`Calls and memory with ${size}`, [
      [...COUNT_HEADINGS, 'Largest process (MB)'],
      [...countsOf(result), formatNumber(result.residentBytes / 2 ** 20)],
    ]),
  ]
}

function describeCallIds(stores) {
  const rows = Object.entries(stores).flatMap(([store, cases]) => {
    return cases.map(({ keys, ids, callers, plainMicros, idMicros }) => [
      label(store),
      ...[keys, ids, callers, plainMicros, idMicros].map((value) => formatNumber(value)),
      (idMicros / plainMicros).toFixed(1),
    ])
  })
  return table('CPU time of a write with and without a callId, including the database', [
    ['Store', 'Entities', 'Ids per entity', 'Callers', 'Plain, µs', 'With an id, µs', 'Ratio'],
    ...rows,
  ])
}

function describeLogs(stores) {
  const size = (bytes) => (bytes < 1e6 ? `${bytes / 1e3} kB` : `${bytes / 1e6} MB`)
  const rows = Object.entries(stores).flatMap(([store, logs]) => {
    return logs.map((log) => [
      label(store),
      size(log.bytes),
      formatNumber(log.appendMicros),
      formatNumber(log.appendBytes),
      `${formatNumber(log.newestMicros)} (${formatNumber(log.newestLoads)})`,
      `${formatNumber(log.oldestMicros)} (${formatNumber(log.oldestLoads)})`,
    ])
  })
  const reads = ['newest', 'oldest'].map((end) => `Read the ${end} 50: CPU µs (pages)`)
  return table('Costs by the length of a log', [
    ['System', 'Log', 'Append: CPU µs', 'Append: bytes written', ...reads],
    ...rows,
  ])
}

function describeListing(stores) {
  const rows = Object.entries(stores).map(([store, result]) => {
    const { keys, ms, blockMs, blockCpuMs, retainedBytes } = result
    return [
      label(store),
      formatNumber(keys),
      formatNumber(ms / 1_000, 1),
      formatNumber(blockMs),
      formatNumber(blockCpuMs),
      formatNumber(retainedBytes / 2 ** 20, 1),
    ]
  })
  return table('Listing all keys on three members', [
    [
      'System',
      'Keys',
      'Duration (s)',
      'Longest block (ms)',
      'Most CPU time in a block (ms)',
      'Heap growth (MB)',
    ],
    ...rows,
  ])
}

const PARTS = {
  steady: [measureSteady, describeSteady],
  deploys: [measureDeploys, describeDeploys],
  types: [measureTypes, describeTypes],
  kills: [measureKills, describeKills],
  rolling: [measureRollingRestarts, describeRollingRestarts],
  pauses: [measurePauses, describePauses],
  release: [measureAgainstRelease, describeAgainstRelease],
  throughput: [measureThroughput, describeThroughput],
  sqliteKills: [measureSqliteKills, describeSqliteKills],
  sqliteThroughput: [
    measureSqliteThroughput,
    (systems) => describeThroughput(systems, 'Durable calls per second with 64 callers'),
  ],
  messages: [measureMessages, describeMessages],
  tasks: [measureTasks, describeTasks],
  waiting: [measureWaiting, describeWaiting],
  heap: [measureHeap, describeHeap],
  scale: [measureScale, describeScale],
  logs: [measureLogs, describeLogs],
  callIds: [measureCallIds, describeCallIds],
  listing: [measureListing, describeListing],
  watchers: [measureWatchers, describeWatchers],
}

/** The parts, which can be measured and saved separately. */
export const ENTITY_PARTS = Object.keys(PARTS)

const DEFAULTS = {
  // These comparisons run only on request, because they have to build an earlier release.
  parts: ENTITY_PARTS.filter((part) => part !== 'release' && part !== 'waiting'),
  stores: ['memory', 'redis', 'postgres'],
  peers: ['redlock', 'redlock-tuned', 'workerd'],
  kills: 100,
  rollouts: 2,
  // The callers on each member during the parts `kills` and `rolling`.
  callers: 8,
  pauseKills: 11,
  // A folder in .released, or the absolute path of a built checkout.
  release: COMPARED_RELEASE,
  // With 1, the parts `steady`, `deploys`, `types` and `throughput` also measure that release.
  compare: 0,
  // The runs of the parts `steady`, `deploys` and `types`, and a factor for all their durations.
  runs: 5,
  timeScale: 1,
  types: 25,
  // The kills and joins in each run of the part `types`.
  restarts: 3,
  releaseKills: 21,
  manyEntities: 100_000,
  rounds: 3,
  seconds: 1,
  messageRounds: 7,
  heapEntities: 50_000,
  scaleEntities: 1_000_000,
  scaleSamples: 200_000,
  listedKeys: 1_000_000,
  // The part `listing` fails if a member computes for longer without a break.
  maxBlockMs: 100,
  taskRounds: 1_000,
  waitingTasks: 20_000,
  logBytes: 100_000_000,
  logAppends: 1_000,
  logRounds: 7,
  rememberedIds: 100_000,
  idCalls: 10_000,
  idRounds: 3,
  watchers: 1_000,
  broadcasts: 100,
}

/** Whether a result, or any result within it, counts a violation of the guarantees. */
function hasViolation(result) {
  if (typeof result !== 'object') return false
  return VIOLATIONS.some((name) => result[name] > 0) || Object.values(result).some(hasViolation)
}

export async function benchEntities(sizes) {
  const settings = { ...DEFAULTS }
  for (const [name, value] of Object.entries(sizes)) {
    if (!(name in DEFAULTS)) {
      throw new Error(`expected one of the settings ${Object.keys(DEFAULTS)}, got "${name}"`)
    }
    settings[name] = Array.isArray(DEFAULTS[name])
      ? String(value).split(',').filter(Boolean)
      : value
  }
  const unknown = settings.parts.find((part) => !(part in PARTS))
  if (unknown) throw new Error(`expected one of the parts ${Object.keys(PARTS)}, got "${unknown}"`)
  const results = {}
  for (const part of settings.parts) {
    const start = performance.now()
    // A part that fails is recorded as failed, and does not discard the results of the other parts.
    const result = await PARTS[part][0](settings).catch((error) => ({ error: error.message }))
    const hasFailed = 'error' in result || hasViolation(result)
    const outcome = hasFailed ? `FAILED with ${JSON.stringify(result)}` : 'finished'
    console.error(`${part}: ${outcome} after ${Math.round((performance.now() - start) / 1_000)} s`)
    if (hasFailed) process.exitCode = 1
    results[part] = result
  }
  return results
}

export function describeEntities(results) {
  return Object.entries(results).flatMap(([part, result]) => {
    if (!('error' in result)) return PARTS[part][1](result)
    return table(`The part "${part}" did not finish`, [['Error'], [result.error.split('\n')[0]]])
  })
}
