/** No cost may exceed that of the previous release by more than this ratio. */
export const MAX_RATIO = 1.1

/** The costs of one operation. A service without a database has only the first three. */
export const COSTS = {
  cpuMicros: 'CPU time (µs)',
  sentBytes: 'bytes sent',
  allocatedBytes: 'bytes allocated',
  statements: 'statements',
  databaseMicros: "database's CPU time (µs)",
}

/** The costs that a workload's `maxValues` compare with a fixed limit instead of the release. */
export const BOUNDED_COSTS = {
  promotedBytes: 'bytes that reach the old generation',
  cpuPerBaseline: 'CPU time ÷ parsing and stringifying',
}

const VARIED_SHAPES = ['dictionary', 'irregular', 'numbers', 'text']
/** V8 copies these shapes more slowly than it parses them. */
const UNCACHED_SHAPES = ['numeric keys', 'numeric ids', 'many keys']

/** A service with large states, whose only compared cost is the CPU time. */
function documents(title, service, load) {
  const workloads = { [title]: { callers: 1, count: 4, costs: ['cpuMicros'], ...load } }
  return {
    group: 'steady',
    kind: 'documents',
    warmUp: { callers: 1, count: 60 },
    workloads,
    ...service,
  }
}

/**
 * The services that the gate measures. `kind` names an entity class in member.js. A load has `callers`
 * that together make `count` calls, and a round should take about 50 ms. `warmUp` must be long enough
 * for V8 to optimise the code. `flags` are further options of Node.js.
 */
export const SERVICES = [
  {
    group: 'steady',
    kind: 'counters',
    keys: 10_000,
    warmUp: { callers: 63, count: 30_000 },
    workloads: {
      // Each caller waits for its result, so that the batches do not depend on the machine's load.
      'Write, at most 3,000 per second': { callers: 3, count: 120, pauseMs: 1 },
      'Write, 63 callers': { callers: 63, count: 1_260 },
    },
  },
  {
    group: 'steady',
    kind: 'counters',
    isNested: true,
    keys: 10_000,
    warmUp: { callers: 63, count: 15_000 },
    workloads: {
      'Nested write, 3 callers': { callers: 3, count: 60, pauseMs: 1 },
      'Nested write, 63 callers': { callers: 63, count: 504 },
    },
  },
  {
    group: 'steady',
    kind: 'jobs',
    warmUp: { callers: 63, count: 12_000 },
    workloads: { 'Empty job': { callers: 63, count: 1_008 } },
  },
  {
    group: 'steady',
    kind: 'jobs',
    // This service checks that gyre retains no finished job. V8 starts to pretenure when the young
    // generation has 8 MB, which is less than the jobs in flight allocate. If the load began at that size,
    // V8 would allocate the literals of all later jobs in the old generation, whatever gyre retained.
    flags: ['--min-semi-space-size=32'],
    warmUp: { callers: 63, count: 12_000 },
    workloads: {
      // A round must contain a collection of the young generation.
      'Empty job, with a grown young generation': {
        callers: 63,
        count: 1_008,
        costs: [],
        maxValues: { promotedBytes: 1_500 },
      },
    },
  },
  {
    group: 'steady',
    kind: 'queue',
    keys: 100,
    warmUp: { callers: 63, count: 12_000 },
    workloads: {
      'Job of a queue': { callers: 63, count: 1_008 },
    },
  },
  documents('Read of 500 kB', { shapes: ['rows'] }, { maxValues: { cpuPerBaseline: 1.1 } }),
  ...[...VARIED_SHAPES, 'deep nesting'].map((shape) =>
    documents(`Read of 100 kB, ${shape}`, { shapes: [shape] }, { count: 8 }),
  ),
  ...UNCACHED_SHAPES.map((shape) =>
    documents(
      `Read of 100 kB, ${shape}`,
      { shapes: [shape] },
      { maxValues: { cpuPerBaseline: 3 } },
    ),
  ),
  documents(
    'Large states that change in every second call',
    { shapes: VARIED_SHAPES, writeEvery: 2 },
    { count: 8 },
  ),
  documents(
    'Large states that change in every fourth call',
    { shapes: VARIED_SHAPES, writeEvery: 4 },
    { count: 16 },
  ),
  {
    group: 'postgres',
    kind: 'counters',
    keys: 1_000,
    warmUp: { callers: 63, count: 15_000 },
    workloads: {
      'Write on PostgreSQL, 3 callers': { callers: 3, count: 90 },
      'Write on PostgreSQL, 63 callers': { callers: 63, count: 630 },
    },
  },
  {
    group: 'postgres',
    kind: 'counters',
    isNested: true,
    keys: 1_000,
    warmUp: { callers: 63, count: 6_000 },
    workloads: {
      'Nested write on PostgreSQL, 3 callers': { callers: 3, count: 30 },
      'Nested write on PostgreSQL, 63 callers': { callers: 63, count: 252 },
    },
  },
  {
    group: 'postgres',
    kind: 'jobs',
    warmUp: { callers: 60, count: 6_000 },
    workloads: { 'Job on PostgreSQL': { callers: 60, count: 240 } },
  },
]
