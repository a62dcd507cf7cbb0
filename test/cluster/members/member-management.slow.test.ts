import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readSnapshot } from '../../../lib/cluster/joining/snapshot-file.js'
import { decodeTraits, encodeTraits, NO_TRAITS } from '../../../lib/cluster/members/traits.js'
import { leaveText } from '../../../lib/membership/core/index.js'
import { joinCluster, newIdentity, newKey, type Cluster } from '../../../lib/index.js'
import { SigningIdentity } from '../../../lib/network/encryption/index.js'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'
import t from 'tap'
import { bridge } from '../../support/bridge.js'

t.test(
  'setTraits() can be called from a member listener without losing later changes',
  async (t) => {
    await simulate({ nodes: 1 }, async (world) => {
      const one = await world.join(0)
      one.once('member', () => one.setTraits({ weight: 5 }))
      for (const weight of [2, 5, 2]) {
        one.setTraits({ weight })
        await world.sleep(10)
      }
      t.equal(one.self.weight, 2)
    })
  },
)

t.test('a host name that is too long for the metadata still identifies its machine', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const names = ['a', 'a', 'b'].map((end) => 'n'.repeat(252) + end).concat('n'.repeat(128))
    const clusters = await Promise.all(names.map((host, index) => world.join(index, { host })))
    const hosts = clusters.map(({ self }) => self.host)
    t.same([hosts[0] === hosts[1], hosts[0] === hosts[2], hosts[3]], [true, false, names[3]])
  })
})

t.test(
  'invalid traits are rejected, and undecodable traits fall back to the defaults',
  async (t) => {
    await simulate({ nodes: 1 }, async (world) => {
      const one = await world.join(0)
      const wrong: [object, RegExp][] = [
        [{ roles: 'web' }, /roles: expected an array of strings, got "web"/],
        [{ roles: [''] }, /roles: expected a string of 1 to 128 bytes, got ""/],
        [{ zone: 'x'.repeat(129) }, /zone/],
        [{ host: 5 }, /host: expected a string of 1 to 128 bytes, got 5/],
        [{ meta: 'text' }, /meta: expected a Uint8Array/],
        [{ meta: new Uint8Array(1_025) }, /in total, got 1045/],
      ]
      for (const [traits, message] of wrong) {
        t.throws(() => one.setTraits(traits), { code: 'BAD_OPTION', message })
      }
      t.same(decodeTraits(Uint8Array.of(255, 255, 255)), NO_TRAITS)
      t.same(decodeTraits(encodeTraits(NO_TRAITS)), NO_TRAITS)
      t.same(decodeTraits(Uint8Array.of(0x12, 0x01, 0xff)).weight, 1)
    })
  },
)

t.test(
  'join() connects through an additional seed unless it belongs to another cluster',
  async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const [one, other] = [await world.join(0, { seeds: [] }), await world.join(1, { seeds: [] })]
      const stranger = await world.join(2, { seeds: [], cluster: 'other' })
      await t.rejects(one.join(stranger.self.endpoint), { code: 'JOIN_REFUSED' })
      t.equal(one.members.length, 1)
      await one.join(other.self.endpoint)
      await world.until(() => other.members.length === 2, 5_000)
    })
  },
)

t.test(
  'forget() removes a faulty member everywhere, and the member returns if it is alive',
  async (t) => {
    await simulate({ nodes: 4 }, async (world) => {
      const protocol = { tombstoneMs: 60_000 }
      const clusters = await world.joinAll({ protocol })
      const [a, b] = clusters
      const forgotten: string[] = []
      b.on('forgotten', ({ id, state }) => void forgotten.push(`${id} ${state}`))
      t.throws(() => a.forget('nobody'), { code: 'UNKNOWN_MEMBER' })
      t.throws(() => a.forget('node-3'), { code: 'BAD_OPTION', message: /its state is alive/ })
      world.crash(3)
      const heal = bridge(world, [[2], [0, 1]])
      const states = (id: string): (string | undefined)[] =>
        [a, b].map((one) => one.member(id)?.state)
      await world.until(
        () => ['node-2', 'node-3'].every((id) => `${states(id)}` === 'faulty,faulty'),
        20_000,
      )
      a.forget('node-2')
      a.forget(b.member('node-3') ?? '')
      await world.until(
        () => ['node-2', 'node-3'].every((id) => `${states(id)}` === 'left,left'),
        2_000,
      )
      heal()
      await world.until(() => `${states('node-2')}` === 'alive,alive', 60_000)
      await world.until(() => b.member('node-3') === undefined, 150_000)
      t.same(forgotten, ['node-3 left'])
    })
  },
)

for (const isSigned of [false, true]) {
  t.test(
    `with identities, forget() requires the operator's ${isSigned ? 'signature' : 'secret'}`,
    async (t) => {
      const [secret, other] = [newIdentity(), newIdentity()]
      const operator = new SigningIdentity({ secret }).publicKey
      await simulate({ nodes: 4 }, async (world) => {
        const clusters: Cluster[] = []
        for (let i = 0; i < 4; i++) {
          clusters.push(await world.join(i, { identity: newIdentity(), operator }))
        }
        const [a, b, c] = clusters
        world.crash(3)
        await world.until(() => a.member('node-3')?.state === 'faulty', 20_000)
        const bad = (message: RegExp) => ({ code: 'BAD_OPTION', message })
        t.throws(() => a.forget('node-3'), bad(/the operator's secret or signature is required/))
        t.throws(() => a.forget('node-3', other), bad(/operator: the secret does not match/))
        t.throws(() => a.forget('node-3', 'abc'), bad(/expected 32 bytes in base64/))
        const { incarnation } = a.member('node-3')!
        const signed = (by: string, of: number): string => {
          const proof = new SigningIdentity({ secret: by }).prove(leaveText('gyre', 'node-3', of))
          return Buffer.from(proof).toString('base64')
        }
        for (const wrong of [signed(other, incarnation), signed(secret, incarnation - 1)]) {
          t.throws(
            () => a.forget('node-3', wrong),
            bad(/signature was not made with the operator.* current incarnation of "node-3"/),
          )
        }
        t.equal(a.processState('gone', 'gone-1'), 'unknown')
        t.throws(() => a.forget('gone'), bad(/the operator's secret or signature is required/))
        t.equal(a.processState('gone', 'gone-1'), 'unknown')
        const proof = new SigningIdentity({ secret }).prove(leaveText('gyre', 'gone', 0))
        a.forget('gone', isSigned ? Buffer.from(proof).toString('base64') : secret)
        t.equal(
          a.processState('gone', 'gone-1'),
          'left',
          'a member without a record can be forgotten',
        )
        if (isSigned) a.forget('node-3', signed(secret, incarnation))
        else a.forget('node-3', secret)
        await world.until(
          () => [b, c].every((one) => one.member('node-3')?.state === 'left'),
          2_000,
        )
        for (const one of [a, b, c]) t.equal(one.stats.refusedSignature, 0)
      })
      await t.rejects(joinCluster({ operator }), {
        code: 'BAD_OPTION',
        message: /operator: requires the identity option/,
      })
    },
  )
}

t.test('running out of file descriptors is reported at most once a minute', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [one] = await world.joinAll()
    const faults: string[] = []
    one.on('fault', ({ message }) => void faults.push(message))
    const { transport } = componentsOf(one).driver
    for (let i = 0; i < 8; i++) {
      transport.failures.streamsUnopened += 2
      await world.sleep(10_000)
    }
    t.match(faults, [
      /file descriptors while opening 2 connections/,
      /while opening 12 connections/,
    ])
    t.equal(faults.length, 2)
  })
})

t.test('the public key that is pinned to a member id survives a restart', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'gyre-pins-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const snapshot = join(folder, 'snapshot')
  const identity = newIdentity()
  const text = await simulate({ nodes: 3 }, async (world) => {
    const first = await world.join(0, { identity, snapshot })
    await world.join(1, { identity: newIdentity() })
    await world.until(() => first.members.length === 2, 5_000)
    await first.leave()
    world.kill(1)
    const again = await world.join(0, { identity, snapshot, seeds: [] })
    // A process with a different identity tries to join under the id of the earlier member.
    await t.rejects(world.join(1, { identity: newIdentity(), seeds: [again.self.endpoint] }), {
      code: 'JOIN_REFUSED',
      message: /BAD_IDENTITY/,
    })
    return String(world.node(0).disk.get(snapshot))
  })
  const faults: string[] = []
  const changed = text.replace(/"node-1":"[^"]*"/, '"node-1":"me"')
  writeFileSync(snapshot, changed)
  readSnapshot(snapshot, 'gyre', { fault: (error) => void faults.push(String(error)) })
  t.match(faults, [/the "pins" field contains an invalid public key/])
})

t.test('a member whose public key is removed from the trusted list is evicted', async (t) => {
  const secrets = [0, 1, 2, 3].map(() => newIdentity())
  const listed = secrets.map((secret, i) => [
    `node-${i}`,
    new SigningIdentity({ secret }).publicKey,
  ])
  const keys = newKey()
  await simulate({ nodes: 4, checks: false }, async (world) => {
    const all = Object.fromEntries(listed)
    const clusters: Cluster[] = []
    for (let i = 0; i < 4; i++) {
      clusters.push(await world.join(i, { identity: secrets[i], trusted: all, keys }))
    }
    const healthy = clusters.slice(0, 3)
    await world.until(() => healthy.every(({ members }) => members.length === 4), 10_000)
    const others = Object.fromEntries(listed.slice(0, 3))
    for (const one of healthy) one.trust(others)
    const laterKey = newKey()
    await healthy[0].keys?.rotate(laterKey)
    await world.sleep(60_000)
    for (const one of healthy) {
      t.equal(one.members.length, 3)
      t.equal(one.member('node-3')?.state, 'left')
    }
    // An operator clears the trusted list by mistake. Once the list is restored, the members
    // reconnect automatically.
    healthy[1].trust({})
    t.equal(healthy[1].members.length, 1)
    for (const wrong of [null, undefined, [], 'a']) {
      t.throws(() => healthy[1].trust(wrong as never), { code: 'BAD_OPTION', message: /^trust:/ })
    }
    t.throws(() => healthy[1].forget(null as never), { code: 'BAD_OPTION', message: /got null/ })
    healthy[1].trust(others)
    await world.until(() => healthy.every(({ members }) => members.length === 3), 20_000)
    // The evicted member's machine is reinstalled and joins with a new identity.
    const identity = newIdentity()
    const trusted = { ...others, 'node-3': new SigningIdentity({ secret: identity }).publicKey }
    for (const one of healthy) one.trust(trusted)
    world.kill(3)
    await world.join(3, { identity, trusted, keys: laterKey })
    await world.until(() => healthy.every(({ members }) => members.length === 4), 10_000)
  })
  await simulate({ nodes: 1 }, async (world) => {
    const one = await world.join(0)
    t.throws(() => one.trust({}), { code: 'BAD_OPTION', message: /this member has no identity/ })
  })
})
