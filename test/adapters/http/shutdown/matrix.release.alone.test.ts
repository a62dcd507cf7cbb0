import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../../../support/children.js'
import { freePort } from '../../../support/free-port.js'
import { BUN } from '../../../support/runtimes.js'
import { until } from '../../../support/until.js'
import { SHAPES, checkOutcomes } from './shapes.js'
import { PEM, Trial } from './trial.js'

// `gracefulStop` reads private fields of Node.js, so this file also detects a change of those fields.

const HOST = '127.0.0.1'
/** The deadline leaves room for a slow machine. */
const OPTIONS = { timeoutMs: 10_000 }
const BUN_SHAPES = [
  'busy clients',
  'a client that never reads',
  'connections that precede the call',
  'HTTPS',
  'routed subscriptions',
]

async function startMember(t, runtime, shape, join, lines) {
  const ports = await Promise.all(Array.from({ length: shape.servers ?? 1 }, freePort))
  const kind = { ...shape, options: OPTIONS }
  const env = { SETTINGS: JSON.stringify({ join, kind, host: HOST, ports, pem: PEM }) }
  const child = spawn(runtime, [`${import.meta.dirname}/process.js`], { env })
  t.teardown(() => child.kill('SIGKILL'))
  let [isReady, isClosed, errors] = [false, false, '']
  child.on('close', () => (isClosed = true)).stderr.on('data', (part) => (errors += part))
  const output = createInterface(child.stdout).on('line', (line) => lines.add(line))
  void once(output, 'line').then(() => (isReady = true))
  await until(() => isReady || isClosed)
  const stop = async () => {
    child.kill('SIGTERM')
    await until(() => isClosed)
    t.equal(child.exitCode, 0, 'the process exits by itself', { errors })
  }
  return { host: HOST, ports, stop }
}

async function runShape(t, runtime, shape) {
  const { members: minMembers = 1 } = shape
  const handled = new Set<string>()
  const seed = `${HOST}:${await freePort()}`
  const starts = Array.from({ length: minMembers }, (_, at) => {
    const address = at === 0 ? { bind: seed } : { bind: `${HOST}:0`, seeds: [seed] }
    return startMember(t, runtime, shape, { id: `node-${at}`, minMembers, ...address }, handled)
  })
  const members = await Promise.all(starts)
  if (minMembers > 1) await sleep(2_000)
  checkOutcomes(t, { ...shape, resets: true }, await new Trial(shape, members).run(handled))
}

t.jobs = 3
for (const [name, shape] of Object.entries(SHAPES)) {
  const title = `a shutdown loses no handled request with ${name}`
  t.test(`${title} on Node.js`, (t) => runShape(t, process.execPath, shape))
  if (!BUN_SHAPES.includes(name)) continue
  t.test(`${title} on Bun`, { skip: !BUN && 'needs Bun' }, (t) => runShape(t, BUN, shape))
}
