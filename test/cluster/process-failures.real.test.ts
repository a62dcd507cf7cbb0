import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../support/children.js'
import { readSnapshot, type SnapshotFile } from '../../lib/cluster/joining/snapshot-file.js'
import { joinCluster } from '../../lib/index.js'
import { readKeyring } from '../../lib/network/encryption/index.js'
import { componentsOf } from '../support/components.js'
import { until } from '../support/until.js'

// Tests what happens when a process is killed at an arbitrary moment, or runs out of file
// descriptors or disk space.

const WRITER = `
import { SnapshotFile, readSnapshot } from './lib/cluster/joining/snapshot-file.js'
import { systemRuntime as runtime } from './lib/runtime/index.js'
import { parseKey, newKey, writeKeyring } from './lib/network/encryption/index.js'
const [folder] = process.argv.slice(1)
const path = folder + '/snapshot'
const notifier = { fault: (error) => { throw error } }
const past = readSnapshot(path, 'gyre', notifier)
let { incarnation } = past
const endpoints = Array.from({ length: 100 }, (_, i) => '10.0.0.1:' + (i + 1))
const roster = { remember: () => ({ incarnation: ++incarnation, genesis: 7, endpoints }) }
const rings = { latestTermMs: 0, voters: new Map() }
const snapshot = new SnapshotFile({ runtime, roster, rings, notifier }, { path, cluster: 'gyre', past })
for (;;) {
  await snapshot.keep()
  writeKeyring(folder + '/keys', Array.from({ length: 1 + (incarnation % 8) }, () => parseKey(newKey())))
  if (incarnation === past.incarnation + 1) console.log('both are there')
}
`

t.test('snapshot and keyring files stay intact whenever their process is killed', async (t) => {
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-kills-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  let last = 0
  for (let round = 0; round < 12; round++) {
    const flags = ['--import=./test/typescript.mjs', '--input-type=module']
    const child = spawn(process.execPath, [...flags, '-e', WRITER, folder], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    await once(child.stdout, 'data')
    await sleep(20 + 7 * round)
    child.kill('SIGKILL')
    await once(child, 'exit')
    const fault = (error: unknown): void => void t.fail(String(error))
    const { incarnation, endpoints } = readSnapshot(pathTo(folder, 'snapshot'), 'gyre', { fault })
    t.ok(incarnation > last && endpoints.length === 100, `snapshot ${incarnation}`)
    last = incarnation
    t.ok(readKeyring(pathTo(folder, 'keys')), 'the keyring')
  }
})

const STARVED = `
import { openSync, closeSync } from 'node:fs'
import { joinCluster } from './dist/lib/index.js'
const [seed] = process.argv.slice(1)
const cluster = await joinCluster({ id: 'starved', seeds: [seed], profile: 'local' })
const faults = []
cluster.on('fault', ({ code }) => faults.push(code))
// Wait until the connections of the reachability checks have closed, or they would free descriptors later.
await new Promise((wait) => setTimeout(wait, 4_000))
const files = []
const takeDescriptors = () => {
  try {
    for (;;) files.push(openSync('/dev/null'))
  } catch {}
}
// Requests over an open connection need no new descriptor. Closing that connection frees one, with
// which the member can reconnect before this program takes the descriptor.
let calls
let rounds = 0
do {
  cluster.components.messenger.disconnect('well', false)
  takeDescriptors()
  await new Promise((wait) => setTimeout(wait, 50))
  takeDescriptors()
  calls = await Promise.allSettled([1, 2, 3].map(() => cluster.request('well', 'hi', Buffer.of(1))))
} while (++rounds < 100 && calls.every((call) => String(call.value) === 'there'))
await new Promise((wait) => setTimeout(wait, 3_000))
for (const file of files) closeSync(file)
const answer = await cluster.request('well', 'hi', Buffer.of(1))
console.log(JSON.stringify({ codes: calls.map((call) => call.reason?.code), faults, answer: String(answer) }))
await cluster.leave()
`

t.test(
  'a member without file descriptors reports a fault, stays in the cluster and recovers',
  async (t) => {
    const cluster = await joinCluster({ id: 'well', profile: 'local' })
    t.teardown(() => cluster.close())
    const seen: string[] = []
    cluster.on('member', ({ state }) => void seen.push(state))
    cluster.handle('hi', () => Buffer.from('there'))
    const command = `ulimit -n 100; exec "$0" --input-type=module -e "$1" ${cluster.self.endpoint}`
    const child = spawn('sh', ['-c', command, process.execPath, STARVED], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const text = (await child.stdout.toArray()).join('')
    t.match(JSON.parse(text), {
      codes: ['UNREACHABLE', 'UNREACHABLE', 'UNREACHABLE'],
      faults: ['NO_DESCRIPTORS'],
      answer: 'there',
    })
    await until(() => seen.includes('left'))
    t.notOk(seen.includes('faulty'), seen.join())
  },
)

t.test('on a full disk, a snapshot is written into the space of the previous one', async (t) => {
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-full-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const path = pathTo(folder, 'snapshot')
  const cluster = await joinCluster({ id: 'one', snapshot: path })
  const faults: string[] = []
  cluster.on('fault', ({ message }) => void faults.push(message))
  t.teardown(() => cluster.close())
  const inside = componentsOf(cluster) as unknown as {
    inbound: { deps: { snapshot: SnapshotFile } }
  }
  const { snapshot } = inside.inbound.deps
  t.ok(await snapshot.keep())
  const kept = readFileSync(path, 'utf8')
  // Every write to /dev/full fails with ENOSPC. test/files/disks.real.test.ts uses disks that are really
  // full.
  symlinkSync('/dev/full', `${path}.new`)
  cluster.setTraits({ weight: 2 })
  t.ok(await snapshot.keep())
  t.not(readFileSync(path, 'utf8'), kept)
  t.same(faults, [])
})
