// Checks that take minutes: `npm run test:soak` runs them all, `npm run test:soak -- histories` one of them. CI has a
// short form of each. `npm run test:soak -- memory --hours 8` passes on what stands behind the name.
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
  histories: ['--import=./test/typescript.mjs', 'test/histories/history.js', '--minutes', '10'],
  available: sweep('ring-swarm', 1_000),
  majority: sweep('majority', 1_000),
  leases: sweep('leases', 1_000),
  voters: sweep('new-voters', 1_000),
  power: sweep('power-cuts', 1_000),
  'broken-links': sweep('broken-links', 1_000),
  'aged-membership': [...sweep('swarm', 200), '--prelude', 'long'],
  'aged-rings': [...sweep('ring-swarm', 20), '--prelude', 'long'],
  'short-memory': sweep('short-memory', 4_000),
  liars: sweep('liars', 1_000),
  'mass-start': ['bench/mass-start.js'],
  'aged-cluster': ['--expose-gc', 'test/simulations/aged-cluster.js'],
  'user-code-available': sweep('user-code-available', 2_000),
  'user-code-majority': sweep('user-code-majority', 2_000),
  'user-code-lease': sweep('user-code-lease', 2_000),
  'slow-acquire': ['--import=./test/typescript.mjs', 'test/long/slow-acquire.test.ts', '1024'],
  memory: ['bench/soak.js'],
  services: ['--import=./test/typescript.mjs', 'test/services/compare.js'],
}

const [given, ...rest] = process.argv.slice(2)
// Flags alone are for the check of memory.
const name = given?.startsWith('--') ? 'memory' : given
const args = name === given ? rest : [given, ...rest]
if (name !== undefined && !(name in CHECKS)) {
  console.error(`expected one of ${Object.keys(CHECKS).join(', ')}, got ${name}`)
  process.exit(64)
}
for (const one of name === undefined ? Object.keys(CHECKS) : [name]) {
  const from = performance.now()
  const { status } = spawnSync(process.execPath, [...CHECKS[one], ...args], { stdio: 'inherit' })
  const minutes = ((performance.now() - from) / 60_000).toFixed(1)
  console.log(`${one}: ${status === 0 ? 'passed' : 'FAILED'} after ${minutes} minutes`)
  if (status !== 0) process.exitCode = 1
}
