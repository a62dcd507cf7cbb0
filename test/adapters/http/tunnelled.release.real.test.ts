import { fileURLToPath } from 'node:url'
import t from 'tap'

// Repeats the tests of HTTP semantics with members that reach each other only through tunnels.

const FILES = [
  'crashing-requests',
  'edge-cases',
  'forwarding',
  'handoff',
  'http',
  'transparency',
  'unusual-clients',
  'upgrades',
  'websocket-close',
]
const env = { ...process.env, HTTP_TUNNELS: '1' }

for (const name of FILES) {
  const file = fileURLToPath(new URL(`${name}.real.test.ts`, import.meta.url))
  t.spawn(process.execPath, ['--import=./test/typescript.mjs', file], { env }, name)
}
