import { connect } from 'node:net'
import t, { type Test } from 'tap'
import { joinIn } from '../../lib/cluster/join.js'
import { labelOf, WIRE_VERSIONS, type WireVersions } from '../../lib/membership/core/index.js'
import type { Cluster, ClusterOptions } from '../../lib/index.js'
import { systemRuntime } from '../../lib/runtime/index.js'
import { bindUdp } from '../../lib/network/transport/index.js'
import { CheckedTransport } from '../../lib/network/transport/internal.js'
import { splitEndpoint } from '../../lib/base/endpoint.js'
import { speaksVersion2 } from '../../lib/base/wire-version.js'
import { until } from '../support/until.js'

// Tests a rolling upgrade to a later wire protocol version. See docs/internals/protocol.md.

const PREVIOUS: WireVersions = { least: 1, most: 1 }
const CURRENT: WireVersions = { least: 1, most: 2 }
const LATER: WireVersions = { least: 2, most: 3 }

async function join(t: Test, versions: WireVersions, options: ClusterOptions): Promise<Cluster> {
  const surroundings = { runtime: systemRuntime, bind: bindUdp, checksums: true, versions }
  const cluster = await joinIn(surroundings, options)
  t.teardown(() => cluster.close())
  return cluster
}

t.test(
  'the cluster switches to the later wire version once every member supports it',
  async (t) => {
    const first = await join(t, PREVIOUS, { id: 'a' })
    const seeds = [first.self.endpoint]
    const second = await join(t, PREVIOUS, { id: 'b', seeds })
    const early = await join(t, CURRENT, { id: 'c', seeds })
    const all = [first, second, early]
    for (const one of all) one.handle('hi', ({ from }) => Buffer.from(`${from}, ${one.id}`))
    await until(() => all.every(({ members }) => members.length === 3))
    t.same(
      all.map(({ wireVersion }) => wireVersion),
      [1, 1, 1],
      'the oldest member determines the version',
    )
    t.equal(String(await early.request('a', 'hi', Buffer.alloc(0))), 'c, a')
    t.equal(String(await first.request('c', 'hi', Buffer.alloc(0))), 'a, c')
    await t.rejects(join(t, LATER, { id: 'd', seeds }), {
      code: 'JOIN_REFUSED',
      message: /VERSION_MISMATCH.*the peer supports 1…1 and this member supports 2…3/,
    })
    // The join must fail even through a compatible seed, because another member is too old.
    await t.rejects(join(t, LATER, { id: 'd', seeds: [early.self.endpoint] }), {
      code: 'JOIN_REFUSED',
      message:
        /this member supports wire versions 2 to 3, but "a" supports at most version 1; upgrade that member first/,
    })
    await second.leave()
    await first.leave()
    const again = await join(t, CURRENT, { id: 'a', seeds: [early.self.endpoint] })
    await until(() => again.wireVersion === 2 && early.wireVersion === 2)
    const latest = await join(t, LATER, { id: 'd', seeds: [early.self.endpoint] })
    await until(() => latest.members.length === 3)
    t.equal(latest.wireVersion, 2)
  },
)

t.test('this release accepts wire version 2, and refuses version 1', async (t) => {
  const current = await join(t, WIRE_VERSIONS, { id: 'a' })
  t.equal(current.wireVersion, 3)
  await t.rejects(join(t, PREVIOUS, { id: 'b', seeds: [current.self.endpoint] }), {
    code: 'JOIN_REFUSED',
    message: /VERSION_MISMATCH/,
  })
  await join(t, CURRENT, { id: 'c', seeds: [current.self.endpoint] })
  await until(() => current.wireVersion === 2)
  t.same(
    current.members.filter(speaksVersion2).map(({ id }) => id),
    ['c'],
  )
})

t.test('messages and fields from a later version are skipped', async (t) => {
  const one = await join(t, PREVIOUS, { id: 'a' })
  const { ip, port } = splitEndpoint(one.self.endpoint)
  // A message with the unknown field number 40 and a three-byte payload.
  const unknown = Buffer.from([0xc2, 0x02, 3, 1, 2, 3])
  const length = Buffer.alloc(4)
  length.writeUInt32BE(unknown.length)
  await new Promise<void>((resolve, reject) => {
    const socket = connect(port, ip, () => socket.write(Buffer.concat([length, unknown])))
    socket
      .on('close', () => resolve())
      .on('error', reject)
      .resume()
  })
  t.equal(one.stats.streamsUnread, 1)
  // A packet with an unknown field must be processed as if the field were absent.
  const label = Buffer.alloc(5, 13)
  label.writeInt32LE(labelOf('gyre'), 1)
  const packet = Buffer.concat([label, Buffer.from([18, 1, 0x7a]), unknown])
  const transport = new CheckedTransport(
    await bindUdp(one.self.endpoint.replace(/\d+$/, '0') as never),
  )
  t.teardown(() => transport.close())
  transport.send(one.self.endpoint as never, packet, packet.length)
  await until(() => one.stats.datagramsReceived === 1)
  t.equal(one.stats.droppedMalformed + one.stats.droppedLabel, 0)
})
