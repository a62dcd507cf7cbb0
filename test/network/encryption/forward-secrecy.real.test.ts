import { randomBytes } from 'node:crypto'
import t, { type Test } from 'tap'
import { askKeyChange } from '../../../lib/cluster/index.js'
import { type Cluster, type ClusterOptions, joinCluster, newKey } from '../../../lib/index.js'
import { ConnectionCipher } from '../../../lib/network/encryption/connection-cipher.js'
import { bindUdp } from '../../../lib/network/transport/index.js'
import { TcpStream } from '../../../lib/network/transport/tcp-stream.js'
import { until } from '../../support/until.js'

const keys = newKey()
const SECRET = randomBytes(32)

/** Returns a function that tells whether the cluster's key would reveal the bytes in a recorded connection. */
function record(t: Test): (bytes: Buffer) => boolean {
  const { prototype } = ConnectionCipher
  const calls = t.capture(prototype, 'encrypt', prototype.encrypt)
  return (bytes) =>
    calls().some(({ args }) => args[0].some((message) => Buffer.from(message).includes(bytes)))
}

async function startMembers(t: Test, ...options: ClusterOptions[]): Promise<Cluster[]> {
  const members: Cluster[] = []
  for (const own of options) {
    const seeds = members.map(({ self }) => self.endpoint)
    const member = await joinCluster({ bind: '127.0.0.1:0', cluster: 'test', keys, seeds, ...own })
    t.teardown(() => member.close())
    // A fallback path is reported as a fault.
    member.on('fault', () => {}).handle('echo', ({ body }) => body)
    members.push(member)
  }
  await until(() => members.every((member) => member.members.length === members.length))
  return members
}

/** Makes the direct connections from one member to another fail, as a firewall would. */
function block(from: Cluster, to: Cluster): void {
  const { transport } = (from as any).components.dialer.deps
  const connect = transport.connect.bind(transport)
  transport.connect = (endpoint: string, ...rest: unknown[]) =>
    endpoint === to.self.endpoint
      ? Promise.reject(new Error('blocked'))
      : connect(endpoint, ...rest)
}

/** Sends concurrent requests of several sizes, and returns whether all responses are intact. */
async function echo(from: Cluster, to: Cluster): Promise<boolean> {
  const bodies = [32, 100, 100, 20_000, 300_000].map((size) => Buffer.alloc(size, SECRET))
  const options = { timeoutMs: 30_000 }
  const responses = await Promise.all(
    bodies.map((one) => from.request(to.id, 'echo', one, options)),
  )
  return bodies.every((body, index) => body.equals(responses[index]))
}

/** The connections that are blocked, among the caller (0), the receiver (1) and a third member (2). */
const PATHS = {
  'a direct connection': [],
  'a reversed connection': ['01', '02'],
  'a relay': ['01', '10'],
  'a relay whose second hop is reversed': ['01', '10', '21'],
}

for (const [path, blocked] of Object.entries(PATHS)) {
  t.test(`the key does not reveal requests over ${path}`, async (t) => {
    const members = await startMembers(t, {}, {}, {})
    const reveals = record(t)
    for (const [from, to] of blocked) block(members[from], members[to])
    t.ok(await echo(members[0], members[1]))
    t.notOk(reveals(SECRET))
    t.equal((members[2] as any).components.relayServer.relaying.size > 0, path.includes('relay'))
  })
}

t.test('the old key does not reveal a rotation, and requests continue during it', async (t) => {
  const members = await startMembers(t, {}, {}, {})
  const reveals = record(t)
  const key = randomBytes(32)
  let isRotating = true
  const client = { cluster: 'test', keys: [keys] }
  const rotation = askKeyChange(
    members[0].self.endpoint,
    client,
    'rotate',
    key.toString('base64'),
    false,
  )
  void rotation.finally(() => (isRotating = false))
  await until(async () => (await echo(members[0], members[1])) && !isRotating)
  await rotation
  t.ok(await echo(members[1], members[2]), 'a new channel opens with the new key')
  t.notOk(reveals(key))
  t.equal(new Set(members.flatMap((member) => member.keys!.ids)).size, 1)
})

t.test('a failed handshake delivers no request, and the next connection uses TLS', async (t) => {
  const [first, second] = await startMembers(t, {}, {})
  const reveals = record(t)
  const { prototype } = TcpStream
  const { useTls } = prototype
  let isDisturbed = true
  t.capture(prototype, 'useTls', function (this: TcpStream, options) {
    return useTls.call(this, isDisturbed ? { ...options, psk: randomBytes(32) } : options)
  })
  await t.rejects(echo(first, second), { code: 'UNREACHABLE' })
  isDisturbed = false
  t.ok(await echo(first, second))
  t.notOk(reveals(SECRET))
})

t.test('the caller learns why a channel was refused', async (t) => {
  const [first, second] = await startMembers(t, {}, {})
  t.capture((second as any).components.roster, 'isLive', () => false)
  await t.rejects(echo(first, second), { message: /is not known to the receiver as a live member/ })
})

t.test('a member with a custom transport uses no TLS, in any role', async (t) => {
  const [first, second, custom] = await startMembers(t, {}, {}, { transport: bindUdp })
  const reveals = record(t)
  block(first, second)
  block(second, first)
  for (const [from, to] of [
    [first, custom],
    [custom, first],
    [first, second],
  ]) {
    t.same([await echo(from, to), reveals(SECRET)], [true, true])
  }
})

t.test('a runtime without pre-shared keys uses no TLS', async (t) => {
  Object.assign(process.versions, { electron: '1.0.0' })
  t.teardown(() => void delete process.versions.electron)
  const [first, second] = await startMembers(t, {}, {})
  const reveals = record(t)
  t.same([await echo(first, second), reveals(SECRET)], [true, true])
})
