import { spawn, type ChildProcess } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, type AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Worker } from 'node:worker_threads'
import { crc32 } from 'node:zlib'
import t from 'tap'
import '../../support/children.js'
import { parseEndpoint, splitEndpoint } from '../../../lib/base/endpoint.js'
import { labelOf, PacketWriter } from '../../../lib/membership/core/index.js'
import { ThreadedUdpSocket } from '../../../lib/membership/heartbeat/threaded-udp-socket.js'
import { HeartbeatThread } from '../../../lib/membership/heartbeat/index.js'
import { joinCluster, newIdentity, newKey } from '../../../lib/index.js'
import { several } from '../../support/systems.js'
import { until } from '../../support/until.js'

// Tests the `thread` option, which keeps a process in the cluster while its event loop is blocked
// for several seconds.

/** Blocks for the time that it reads from stdin, or until a file with its id appears in `folder`. */
const HANGS = `
import { existsSync } from 'node:fs'
import { joinCluster } from './dist/lib/index.js'
const [id, seed, keys, thread, folder] = process.argv.slice(1)
await joinCluster({ id, seeds: [seed], keys, profile: 'local', thread: thread === 'true', hangMs: 6_000 })
process.stdout.write('.')
process.stdin.on('data', (ms) => {
  const endsAt = performance.now() + Number(ms)
  while (performance.now() < endsAt && !existsSync(folder + '/' + id)) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
  }
  process.stdout.write('.')
})
`

t.test(
  'a member with a heartbeat thread survives a blocked event loop for up to hangMs',
  async (t) => {
    const keys = newKey()
    const folder = t.testdir()
    const cluster = await joinCluster({ id: 'a', profile: 'local', keys })
    t.teardown(() => cluster.close())
    const start = async (id: string, thread: boolean): Promise<ChildProcess> => {
      const { endpoint } = cluster.self
      const args = ['--input-type=module', '-e', HANGS, id, endpoint, keys, String(thread), folder]
      const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
      t.teardown(() => child.kill('SIGKILL'))
      await once(child.stdout!, 'data')
      return child
    }
    const [calm, nervous] = [await start('with', true), await start('without', false)]
    await until(() => cluster.members.length === 3)
    await cluster.keys!.rotate(newKey())
    const seen: string[] = []
    cluster.on('member', ({ id, state }) => void seen.push(`${id} ${state}`))
    calm.stdin!.write('4000')
    // A slow observer needs longer for its verdict, so this block lasts until the verdict.
    nervous.stdin!.write('120000')
    await Promise.all([once(calm.stdout!, 'data'), until(() => seen.includes('without faulty'))])
    writeFileSync(`${folder}/without`, '')
    await until(() => seen.includes('without alive'))
    t.notOk(
      seen.some((one) => one.startsWith('with ')),
      seen.join(),
    )
    calm.stdin!.write('120000')
    await until(() => seen.includes('with faulty'))
  },
)

const OWNS = `
import { joinCluster, newIdentity } from './dist/lib/index.js'
const [seed, keys] = process.argv.slice(1)
const cluster = await joinCluster({ id: 'hangs', seeds: [seed], keys, profile: 'local', thread: true, identity: newIdentity() })
const rings = [cluster.ring('patient', { slots: 32, hangMs: 60_000 }), cluster.ring('quick', { slots: 32, hangMs: 2_000 })]
await Promise.all(rings.map((ring) => ring.settled()))
process.stdout.write('.')
process.stdin.on('data', (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(ms)))
`

t.test('each ring has its own hangMs, after which a blocked owner loses its slots', async (t) => {
  const keys = newKey()
  const own = () => ({ profile: 'local', keys, identity: newIdentity() }) as const
  const first = await joinCluster({ id: 'a', ...own() })
  const second = await joinCluster({ id: 'b', ...own(), seeds: [first.self.endpoint] })
  t.teardown(() => Promise.all([first.close(), second.close()]))
  const seen: string[] = []
  const owners = (ring: string): number => {
    const rings = [first, second].map((one) => one.ring(ring, { slots: 32 }))
    return 32 - rings.reduce((sum, { owned }) => sum + owned.length, 0)
  }
  for (const name of ['patient', 'quick']) {
    for (const one of [first, second]) {
      const ring = one.ring(name, { slots: 32 })
      await ring.settled()
      ring.on('acquire', ({ reason }) => void seen.push(`${name} ${reason}`))
    }
  }
  const args = ['--input-type=module', '-e', OWNS, first.self.endpoint, keys]
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGKILL'))
  await once(child.stdout!, 'data')
  await until(() => owners('patient') > 5 && owners('quick') > 5)
  const before = owners('patient')
  first.on('member', ({ id, state }) => {
    // Ignore suspicions, which move no slots and can occur on a busy machine when the first
    // responses are late.
    if (state !== 'alive' && state !== 'suspect') seen.push(`${id} ${state}`)
  })
  seen.length = 0
  child.stdin!.write('6000')
  await until(() => owners('quick') === 0)
  t.match(first.member('hangs'), { state: 'alive', degraded: true })
  t.equal(owners('patient'), before)
  await until(() => owners('quick') > 5)
  t.match(first.member('hangs'), { state: 'alive', degraded: false })
  t.equal(owners('patient'), before)
  t.same(new Set(seen), new Set(['quick failure']))
})

t.test('the heartbeat thread owns the UDP socket and reports its errors', several, async (t) => {
  const same = {
    thread: true,
    bind: '[::1]:0',
    keys: newKey(),
    protocol: { foreignGenesis: 'refuse' },
  } as const
  const one = await joinCluster({ id: 'one', ...same })
  const two = await joinCluster({ id: 'two', ...same, seeds: [one.self.endpoint] })
  const open = await joinCluster({ id: 'open', thread: true })
  await open.leave()
  t.teardown(() => Promise.all([one.close(), two.close()]))
  await until(() => one.members.length === 2 && two.members.length === 2)
  await one.keys!.rotate(newKey())
  // Open more rings than fit into a member record.
  for (let i = 0; i < 60; i++) one.ring(`ring ${i}`, { slots: 1, hangMs: i === 0 ? 100 : 5_000 })
  const got: string[] = []
  two.handle('hi', ({ body }) => void got.push(String(body)))
  await one.send('two', 'hi', Buffer.from('there'), { reliable: false })
  await until(() => got.length > 0)
  const heartbeat = new HeartbeatThread(1_000)
  const bound = await heartbeat.bind(parseEndpoint('127.0.0.1:0'))
  t.teardown(() => bound.close())
  bound.send(parseEndpoint('127.0.0.1:9'), new Uint8Array(65_508), 65_508)
  await until(() => bound.failures.sendsFailed === 1)
  const heard = new Promise<string>((resolve) => {
    const datagram = (from: string, bytes: Uint8Array): void => resolve(`${from} ${String(bytes)}`)
    bound.start({ datagram, stream: () => {} })
  })
  // Node.js throws when a datagram is sent to port 0. A member could attempt this when it responds
  // to a forged datagram.
  bound.send(parseEndpoint('127.0.0.1:0'), Uint8Array.of(7), 1)
  bound.send(bound.endpoint, Uint8Array.of(7), 1)
  t.equal(await heard, `${bound.endpoint} 7`)
  const { socket } = bound as unknown as { socket: { worker: NodeJS.EventEmitter } }
  socket.worker.emit('message', { refused: 'ENOBUFS' })
  socket.worker.emit('error', new Error('gone'))
  t.equal(bound.failures.socketErrors, 2)
  // Take a port for UDP while leaving it free for TCP. No other test uses this IP address.
  const ip = '127.0.0.77'
  const taken = createSocket('udp4').bind(0, ip)
  await once(taken, 'listening')
  t.teardown(() => taken.close())
  const { port } = taken.address() as AddressInfo
  await t.rejects(new HeartbeatThread(1_000).bind(parseEndpoint(`${ip}:${port}`)), {
    code: 'BIND_FAILED',
    message: /EADDRINUSE/,
  })
  new HeartbeatThread(1_000).setIdentity({ id: 'x', label: 1, cluster: 'gyre', keys: [] })
  await sleep(1)
})

t.test(
  'the thread sends prepared updates while the main thread is blocked, and notifies it',
  async (t) => {
    const heartbeat = new HeartbeatThread(60_000)
    const bound = await heartbeat.bind(parseEndpoint('127.0.0.1:0'))
    const prober = createSocket('udp4').bind(0, '127.0.0.1')
    t.teardown(() => Promise.all([bound.close(), prober.close()]))
    await once(prober, 'listening')
    bound.start({ datagram: () => {}, stream: () => {} })
    const label = labelOf('gyre')
    heartbeat.setIdentity({ id: 'x', label, cluster: 'gyre', keys: [] })
    const records = [{ incarnation: 7, update: Uint8Array.of(0x78, 1) }]
    const told = new Promise((resolve) => heartbeat.setStages([{ afterMs: 1, records }], resolve))
    const writer = new PacketWriter()
    writer.begin({ label, from: 'b', mtuBytes: 1_400 }, 0, 0)
    writer.ping(5, 'x')
    const packet = writer.bytes.slice(0, writer.length)
    const sum = Buffer.alloc(4)
    sum.writeUInt32BE(crc32(packet))
    const { port } = splitEndpoint(bound.endpoint)
    const answered = once(prober, 'message')
    await new Promise((sent) => prober.send([packet, sum], port, '127.0.0.1', sent))
    // The thread responds only during the block, so the block must outlast a stall of the process.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000)
    t.equal(await told, 7)
    t.ok(await answered)
  },
)

t.test('a connection that arrives before the transport has started is closed', async (t) => {
  const bound = await new HeartbeatThread(1_000).bind(parseEndpoint('127.0.0.1:0'))
  const { port } = splitEndpoint(bound.endpoint)
  const early = connect(port, '127.0.0.1')
  early.end('hello')
  early.on('error', () => {}).resume()
  await once(early, 'close')
  await bound.close()
  t.pass('the connection is closed')
})

t.test('a heartbeat thread that dies is replaced', several, async (t) => {
  const ip = '127.0.0.78'
  const heartbeat = new HeartbeatThread(60_000)
  const bound = await heartbeat.bind(parseEndpoint(`${ip}:0`))
  t.teardown(() => bound.close())
  let heard = 0
  bound.start({ datagram: () => heard++, stream: () => {} })
  heartbeat.setIdentity({ id: 'x', label: 1, cluster: 'gyre', keys: [] })
  const { socket } = bound as unknown as { socket: { worker: Worker } }
  const first = socket.worker
  await first.terminate()
  // Another socket holds the port for a while, so the new thread has to retry binding.
  const rival = createSocket('udp4').bind(splitEndpoint(bound.endpoint).port, ip)
  await once(rival, 'listening')
  await until(() => bound.failures.socketErrors > 0)
  rival.close()
  await until(() => {
    bound.send(bound.endpoint, Uint8Array.of(7), 1)
    return heard > 0
  })
  t.not(socket.worker, first)
})

t.test('a thread that cannot start causes a clear error', async (t) => {
  const options = { ip: '127.0.0.1', port: 0, hangMs: 1_000 }
  await t.rejects(new ThreadedUdpSocket('throw new Error("broken")', options).start(), {
    code: 'BAD_OPTION',
    message: /^thread: cannot start the heartbeat thread: broken; check that this process may/,
  })
})
