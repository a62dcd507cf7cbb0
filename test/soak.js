// Runs the checks that take too long for CI, which runs a short form of each.
//
//     npm run test:soak                        runs all checks
//     npm run test:soak -- histories           runs one check
//     npm run test:soak -- memory --hours 8    passes the remaining arguments to the check
import { spawnSync } from 'node:child_process'

const sweep = (name, seeds) => [
  'dist/lib/cli/main.js',
  'sim',
  'sweep',
  name,
  '--seeds',
  `1..${seeds}`,
]
const CHECKS = {
  // Every randomised test, with all of its seeds and rounds.
  rounds: ['test/run.js', 'rounds'],
  histories: [
    '--import=./test/typescript.mjs',
    'test/system/histories/history.js',
    '--minutes',
    '10',
  ],
  // Every scenario and experiment of `gyre sim list`, with its defaults.
  'built-ins': ['test/sim/built-ins.js'],
  planned: sweep('planned', 1_000),
  'planned-leave': sweep('planned-leave', 1_000),
  available: sweep('ring-swarm', 1_000),
  majority: sweep('majority', 1_000),
  leases: sweep('leases', 1_000),
  voters: sweep('new-voters', 1_000),
  power: sweep('power-cuts', 1_000),
  'broken-links': sweep('broken-links', 1_000),
  'mixed-available': sweep('mixed-available', 1_000),
  'mixed-majority': sweep('mixed-majority', 1_000),
  'mixed-lease': sweep('mixed-lease', 1_000),
  'balance-available': sweep('balance-available', 300),
  'balance-majority': sweep('balance-majority', 300),
  'balance-lease': sweep('balance-lease', 300),
  'balance-heal': sweep('balance-heal', 300),
  'entities-balance': sweep('entities-balance', 300),
  'slow-member': [
    '--import=./test/typescript.mjs',
    'test/cluster/connectivity/overload.slow.test.ts',
  ],
  'broken-networks': ['test/system/broken-networks.js'],
  'false-deaths': ['test/system/false-deaths.js'],
  'shapes-available': sweep('shapes-available', 2_000),
  'shapes-majority': sweep('shapes-majority', 2_000),
  'shapes-lease': sweep('shapes-lease', 2_000),
  'shape-regressions': ['--import=./test/typescript.mjs', 'test/system/shape-regressions.js'],
  'aged-membership': [...sweep('swarm', 200), '--prelude', 'long'],
  'aged-rings': [...sweep('ring-swarm', 20), '--prelude', 'long'],
  'short-memory': sweep('short-memory', 4_000),
  liars: sweep('liars', 1_000),
  'mass-start': ['bench/mass-start.js'],
  'aged-cluster': ['--expose-gc', 'test/system/aged-cluster.js'],
  'user-code-available': sweep('user-code-available', 2_000),
  'user-code-majority': sweep('user-code-majority', 2_000),
  'user-code-lease': sweep('user-code-lease', 2_000),
  'entities-restarts': sweep('entities-restarts', 2_000),
  'entities-faults': sweep('entities-faults', 2_000),
  'entities-database': sweep('entities-database', 2_000),
  // The first 2,904 seeds are all pairs of events, and the remaining seeds are triples.
  'entities-sequences': sweep('entities-sequences', 3_500),
  // The first 520 seeds are all pairs of a procedure and a fault, and the remaining seeds repeat them.
  'entities-procedures': sweep('entities-procedures', 1_040),
  'entities-watchers': sweep('entities-watchers', 500),
  'entities-interruptions': sweep('entities-interruptions', 300),
  'entities-departures': sweep('entities-departures', 300),
  'entities-aged': sweep('entities-aged', 20),
  'entities-tasks': sweep('entities-tasks', 500),
  'entities-runners': sweep('entities-runners', 500),
  'entities-fairness': sweep('entities-fairness', 300),
  'task-table': ['--import=./test/typescript.mjs', 'test/entities/trouble/table.slow.test.ts'],
  'entities-overload': sweep('entities-overload', 80),
  'entities-memory': sweep('entities-memory', 300),
  'full-heap': [
    '--import=./test/typescript.mjs',
    'test/entities/stores/memory/full-heap.real.test.ts',
  ],
  'cpu-overload': [
    '--import=./test/typescript.mjs',
    'test/entities/host/cpu-overload.real.test.ts',
  ],
  'hot-key': ['bench/overload/hot-key.js'],
  'slow-table': [
    '--import=./test/typescript.mjs',
    'test/entities/stores/postgres/slow-table.real.test.ts',
  ],
  'task-fairness': ['bench/tasks/fairness.js'],
  'task-backlog': ['--import=./test/typescript.mjs', 'bench/tasks/large-backlog.js'],
  'task-balance': ['--import=./test/typescript.mjs', 'test/entities/tasks/balance.slow.test.ts'],
  'result-bursts': [
    '--import=./test/typescript.mjs',
    'test/entities/tasks/runner/result-bursts.real.test.ts',
  ],
  'task-processes': [
    '--import=./test/typescript.mjs',
    'test/entities/tasks/processes.alone.test.ts',
  ],
  // The first 136 seeds have up to 10,000 misbehaving entities, and the next 136 have one.
  'entities-isolation': sweep('entities-isolation', 272),
  'poisoned-cluster': [
    '--import=./test/typescript.mjs',
    'test/entities/host/poisoned-cluster.real.test.ts',
  ],
  'stray-errors': [
    '--import=./test/typescript.mjs',
    'test/entities/turns/stray-program.real.test.ts',
  ],
  replication: ['dist/lib/cli/main.js', 'sim', 'explore', 'replication', '--depth', '3'],
  'slow-acquire': [
    '--import=./test/typescript.mjs',
    'test/cluster/rings/slow-acquire.real.test.ts',
    '1024',
  ],
  bundlers: ['--import=./test/typescript.mjs', 'test/package/bundlers.real.test.ts'],
  install: ['--import=./test/typescript.mjs', 'test/package/install.real.test.ts'],
  'new-service': ['--import=./test/typescript.mjs', 'test/package/new-service.real.test.ts'],
  runtimes: ['--import=./test/typescript.mjs', 'test/package/runtimes.real.test.ts'],
  consumers: ['--import=./test/typescript.mjs', 'test/package/consumers.slow.test.ts'],
  site: ['--import=./test/typescript.mjs', 'test/site/site.slow.test.ts'],
  benchmarks: ['--import=./test/typescript.mjs', 'test/bench/benchmarks.real.test.ts'],
  // The checks whose names start with "released" need these builds.
  'build-releases': ['--import=./test/typescript.mjs', 'test/released/build.ts'],
  'released-programs': ['--import=./test/typescript.mjs', 'test/released/programs.test.ts'],
  'released-types': ['--import=./test/typescript.mjs', 'test/released/types.test.ts'],
  'released-rings': ['--import=./test/typescript.mjs', 'test/released/rolling.alone.test.ts'],
  kubernetes: ['--import=./test/typescript.mjs', 'test/deploy/platforms/kubernetes.ts'],
  compose: ['--import=./test/typescript.mjs', 'test/deploy/platforms/compose.ts'],
  platforms: ['--import=./test/typescript.mjs', 'test/deploy/platforms.real.test.ts'],
  editor: ['--import=./test/typescript.mjs', 'test/examples/editor.real.test.ts', '5'],
  'websocket-memory': ['--expose-gc', 'test/adapters/http/websocket-memory.js', '5000'],
  'entity-kills': [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    'entities',
    '--set=parts=kills,rolling',
    '--set=rollouts=10',
  ],
  'sqlite-kills': [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    'entities',
    '--set=parts=sqliteKills',
  ],
  'waiting-tasks': [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    'entities',
    '--set=parts=waiting',
    '--set=stores=memory,sqlite,redis,postgres',
  ],
  'entity-listing': [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    'entities',
    '--set=parts=listing',
  ],
  'overlapping-faults': [
    '--import=./test/typescript.mjs',
    'test/system/overlapping-faults.alone.test.ts',
    '100',
  ],
  transports: ['--import=./test/typescript.mjs', 'test/system/transports/transports.real.test.ts'],
  'swarm-crashes': ['--import=./test/typescript.mjs', 'test/system/transports/dead-keys.ts'],
  pm2: ['--import=./test/typescript.mjs', 'test/deploy/platforms/pm2.ts'],
  memory: ['bench/soak.js'],
  services: ['--import=./test/typescript.mjs', 'test/adapters/sidecar/services/compare.js'],
}

const [given, ...rest] = process.argv.slice(2)
// Flags without the name of a check apply to the memory check.
const name = given?.startsWith('--') ? 'memory' : given
const args = name === given ? rest : [given, ...rest]
if (name !== undefined && !(name in CHECKS)) {
  console.error(`expected one of ${Object.keys(CHECKS).join(', ')}, got "${name}"`)
  process.exit(64)
}
// A check fails if it has to skip a test, for example because a database is missing.
const env = { ...process.env, TEST_ROUNDS: 'all', TAP_FAIL_SKIP: '1', TAP_TIMEOUT: '3600' }
for (const check of name === undefined ? Object.keys(CHECKS) : [name]) {
  const from = performance.now()
  const { status } = spawnSync(process.execPath, [...CHECKS[check], ...args], {
    stdio: 'inherit',
    env,
  })
  const minutes = ((performance.now() - from) / 60_000).toFixed(1)
  console.log(`${check}: ${status === 0 ? 'passed' : 'FAILED'} after ${minutes} minutes`)
  if (status !== 0) process.exitCode = 1
}
