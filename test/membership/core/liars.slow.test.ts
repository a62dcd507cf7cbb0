import t from 'tap'
import { newIdentity, newKey, type Cluster, type ClusterOptions } from '../../../lib/index.js'
import type { ClusterRing } from '../../../lib/index.js'
import {
  ALIVE,
  type Endpoint,
  FAULTY,
  labelOf,
  LEFT,
  SUSPECT,
} from '../../../lib/membership/core/index.js'
import { claim, packet } from './rig.js'
import type { Stream } from '../../../lib/network/transport/index.js'
import { draw } from '../../../sim/network/draw.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import type { UserProcess } from '../../../sim/simulate/processes/user-process.js'
import { rounds } from '../../support/rounds.js'
import { LyingTransport, Twister } from './liar.js'

// Runs four honest members alongside a malicious member that corrupts arbitrary message fields.
// SECURITY.md describes what such a member is allowed to achieve. Set LIARS=1000 for more runs, and
// SEED for different ones.

const HEALTHY = [0, 1, 2, 3]
const RUNS = Number(process.env.LIARS ?? rounds(4))
const FIRST = Number(process.env.SEED ?? 1)
const ROUNDS = rounds(40, 15)
const LEDGER = { mode: 'majority', slots: 16, voters: HEALTHY.map((i) => `node-${i}`) } as const
/** How long an owner that has outbid a claim yields to the next one. See `ClaimReceiver.guess`. */
const DEFEND_COOLDOWN_MS = 10_000
const label = labelOf('gyre') >>> 0

const guestOf = (world: SimulatedWorld, index: number): UserProcess => {
  return (world as unknown as { processAt(index: number): UserProcess }).processAt(index)
}

const shareOf = (ring: ClusterRing): string => [...ring.owned].toSorted((a, b) => a - b).join()

/**
 * The honest members, together with a record of any damage that the malicious member has done to
 * them.
 */
class Team {
  readonly harm: string[] = []
  readonly clusters: Cluster[] = []
  readonly rings: ClusterRing[] = []
  /** Each member's handle to a ring whose voters are the honest members. */
  readonly ledgers: ClusterRing[] = []
  private readonly world: SimulatedWorld
  /** The slots that each member owned when `watch` was called. */
  private readonly shares: string[] = []
  /** For each member, the slots that it must yield to the claim that it has just received. */
  private readonly yielding = HEALTHY.map(() => new Set<number>())

  constructor(world: SimulatedWorld) {
    this.world = world
  }

  note(what: string): void {
    this.harm.push(`${Math.round(this.world.now)} ms: ${what}`)
  }

  async start(options: () => ClusterOptions): Promise<void> {
    const { world, clusters, rings, ledgers } = this
    for (const i of HEALTHY) clusters.push(await world.join(i, options()))
    for (const one of clusters) {
      const ring = one.ring('jobs', { slots: 64 })
      rings.push(ring)
      const ledger = one.ring('ledger', LEDGER)
      ledgers.push(ledger)
      ledger.handle('do', () => Buffer.from(one.id))
      one.handle('do', () => Buffer.from(one.id))
      ring.handle('do', () => Buffer.from(one.id))
      one.state.set('own', Buffer.from(one.id))
      one.on('fault', ({ message }) => {
        // The liar can break its own connections and broadcasts, and a report of that harms no other member.
        if (!/^(no member can reach node-4|some broadcasts from "node-4") /.test(message))
          this.note(`fault at ${one.id}: ${message}`)
      })
    }
    await Promise.all([...rings, ...ledgers].map((ring) => ring.settled()))
  }

  /**
   * Starts recording damage. From this point on, no honest member may be declared faulty or lose a
   * slot, except as `allowForgedClaims` describes.
   */
  watch(): void {
    const { clusters, rings } = this
    for (const [i, one] of clusters.entries()) {
      one.on('member', ({ id, state }) => {
        if (id !== 'node-4' && !['alive', 'suspect'].includes(state))
          this.note(`${one.id}: ${id} ${state}`)
      })
      this.shares.push(shareOf(rings[i]))
      rings[i].on('release', ({ slots, reason }) => {
        if (reason === 'superseded' && slots.every((slot) => this.yielding[i].delete(slot))) return
        this.note(`${one.id} lost ${slots.length} slots: ${reason}`)
      })
    }
  }

  /**
   * Claims are not signed, so an owner cannot tell a forged claim from a real one. The owner outbids
   * the first claim, but must yield to a second claim during the cooldown, because two real owners
   * would otherwise outbid each other forever. Only these losses are allowed, and the slot must return.
   */
  allowForgedClaims(): void {
    for (const [i, ring] of this.rings.entries()) {
      const defendedAt = new Map<number, number>()
      ring.on('invalidate', ({ slots }) => {
        for (const slot of slots) defendedAt.set(slot, this.world.now)
      })
      ring.on('conflict', ({ slot, won }) => {
        const sinceMs = this.world.now - (defendedAt.get(slot) ?? -Infinity)
        if (!won && sinceMs < DEFEND_COOLDOWN_MS) this.yielding[i].add(slot)
      })
    }
  }

  /** Makes each honest member send a request to another member and to the ring. */
  async work(round: number): Promise<void> {
    const { clusters, rings, world } = this
    const i = round % 4
    const other = `node-${(i + 1 + ((round >> 2) % 3)) % 4}`
    const since = world.now
    const said = await clusters[i].request(other, 'do', Buffer.of(1)).then(String, String)
    if (said !== other) this.note(`node-${i} asked ${other}: ${said}`)
    const key = this.keyOfTeam(rings[i], round)
    const routed = await rings[i].forward('do', key, Buffer.of(1)).then(String, String)
    if (!/^node-[0-3]$/.test(routed)) this.note(`node-${i} asked the ring: ${routed}`)
    if (world.now - since > 1_000) this.note(`${world.now - since} ms for two calls`)
  }

  /** Returns a routing key that is owned by an honest member. */
  private keyOfTeam(ring: ClusterRing, round: number): string {
    for (let i = 0; ; i++) {
      const key = `key ${round} ${i}`
      if (ring.owner(key)?.member.id !== 'node-4') return key
    }
  }

  /**
   * Checks the conditions that must hold after the malicious member has stopped corrupting
   * messages, and returns any violations.
   */
  async judge(): Promise<string[]> {
    await this.world.sleep(10_000)
    for (const one of this.clusters) {
      for (const i of HEALTHY) {
        const value = Buffer.from(one.state.get('own', `node-${i}`) ?? []).toString()
        if (value !== `node-${i}`) this.note(`${one.id} has as the state of node-${i}: ${value}`)
      }
    }
    for (const [i, ring] of this.rings.entries()) {
      const share = shareOf(ring)
      if (share !== this.shares[i]) this.note(`node-${i} owns ${share}, not ${this.shares[i]}`)
    }
    for (const ledger of this.ledgers) {
      // Any member of a ring may change the ring's voters, and may even name voters that do not
      // exist (see SECURITY.md).
      const isChanged = ledger.electorate?.epoch !== 0
      if (!isChanged && !ledger.status.settled)
        this.note(`the slots of ledger have not come to rest`)
    }
    return this.harm
  }
}

const randomOf = (seed: number): (() => number) => {
  let drawn = 0
  return () => draw(seed, 0x6c696172, 0, 0, ++drawn)
}

t.test('with signed identities, a lying member cannot harm the other members', async (t) => {
  for (let seed = FIRST; seed < FIRST + RUNS; seed++) {
    await simulate({ nodes: 5, seed, checks: false, limitMs: 120_000 }, async (world) => {
      const team = new Team(world)
      await team.start(() => ({ identity: newIdentity() }))
      const lies = { datagrams: 0, streams: 0 }
      const victims = HEALTHY.map((i) => guestOf(world, i).endpoint)
      const transport = new LyingTransport(
        guestOf(world, 4),
        new Twister(randomOf(seed)),
        lies,
        victims,
      )
      const liar = await world.join(4, {
        identity: newIdentity(),
        transport: async () => transport,
      })
      liar.handle('do', () => Buffer.from(liar.id))
      await Promise.all(
        [liar.ring('jobs', { slots: 64 }), liar.ring('ledger', LEDGER)].map((ring) =>
          ring.settled(),
        ),
      )
      await world.sleep(2_000)
      team.watch()
      team.allowForgedClaims()
      for (const { id, incarnation } of liar.members) {
        for (const state of [ALIVE, SUSPECT, FAULTY, LEFT] as const) {
          transport.record(packet('node-4', { label, updates: [claim(id, incarnation, state, 4)] }))
        }
      }
      Object.assign(lies, { datagrams: 20, streams: 0.3 })
      for (let round = 0; round < ROUNDS; round++) {
        await world.sleep(500)
        liar.state.set('own', Buffer.from(`${round}`))
        liar.broadcast('news', Buffer.from(`${round}`))
        for (const i of HEALTHY) liar.request(`node-${i}`, 'do', Buffer.of(1)).catch(() => {})
        await team.work(round)
      }
      Object.assign(lies, { datagrams: 0, streams: 0 })
      const harm = await team.judge()
      t.ok(transport.told > 125 * ROUNDS, `${transport.told} forged messages`)
      t.same(harm.slice(0, 12), [], `seed ${seed}: ${harm.length}`)
    })
  }
})

/**
 * An attacker without the encryption key, who can observe all traffic and spoof any source address.
 */
class Outsider {
  told = 0
  private readonly datagrams: { readonly from: Endpoint; readonly bytes: Uint8Array }[] = []
  private readonly frames: Uint8Array[][] = []
  private readonly twister: Twister
  private readonly world: SimulatedWorld

  constructor(world: SimulatedWorld, twister: Twister) {
    this.world = world
    this.twister = twister
    for (const i of HEALTHY) this.listen(guestOf(world, i))
  }

  /**
   * Replays captured traffic to its original receiver and to other members. The traffic may be
   * intact, truncated, corrupted or spliced.
   */
  async attack(): Promise<void> {
    const { twister, world } = this
    for (let i = 0; i < 400; i++) {
      const { from, bytes } = twister.pick(this.datagrams)
      const other = twister.pick(this.datagrams)
      const source = twister.pick([from, other.from, guestOf(world, 4).endpoint])
      guestOf(world, twister.pick(HEALTHY)).deliver(source, this.changed(bytes, other.bytes))
      this.told++
    }
    for (let i = 0; i < 8; i++) {
      const played = twister.pick(this.frames)
      const to = guestOf(world, twister.pick(HEALTHY)).endpoint
      const stream = await guestOf(world, 4).connect(to, 1_000)
      for (const bytes of played) {
        stream.send(this.changed(bytes, twister.pick(twister.pick(this.frames))))
        this.told++
      }
      if (twister.below(2) === 0) stream.close()
    }
  }

  private listen(guest: UserProcess): void {
    const [send, connect] = [guest.send.bind(guest), guest.connect.bind(guest)]
    guest.send = (to, bytes, length) => {
      this.datagrams.push({ from: guest.endpoint, bytes: bytes.slice(0, length) })
      send(to, bytes, length)
    }
    guest.connect = async (to, timeoutMs): Promise<Stream> => {
      const stream = await connect(to, timeoutMs)
      const frames: Uint8Array[] = []
      const say = stream.send.bind(stream)
      stream.send = (message) => {
        if (frames.length === 0) this.frames.push(frames)
        frames.push(message.slice())
        say(message)
      }
      return stream
    }
  }

  private changed(bytes: Uint8Array, other: Uint8Array): Uint8Array {
    const { twister } = this
    const how = twister.below(6)
    if (how === 0) return Buffer.concat([bytes.subarray(0, twister.below(bytes.length)), other])
    if (how === 1) return bytes.subarray(0, twister.below(bytes.length))
    const copy = Uint8Array.from(bytes)
    if (how === 2) copy[twister.below(copy.length)] ^= 1 << twister.below(8)
    return copy
  }
}

t.test('an attacker without the encryption key cannot change anything', async (t) => {
  for (let seed = FIRST; seed < FIRST + RUNS; seed++) {
    await simulate({ nodes: 5, seed, limitMs: 120_000 }, async (world) => {
      const outsider = new Outsider(world, new Twister(randomOf(seed)))
      const team = new Team(world)
      const keys = newKey()
      await team.start(() => ({ keys }))
      team.watch()
      const heard: string[] = []
      for (const one of team.clusters) {
        one.handle('news', ({ from, body }) => void heard.push(`${one.id} ${from} ${String(body)}`))
      }
      for (let round = 0; round < ROUNDS; round++) {
        await world.sleep(250)
        team.clusters[round % 4].broadcast('news', Buffer.from(`${round}`))
        await outsider.attack()
        await team.work(round)
      }
      const harm = await team.judge()
      t.same(harm.slice(0, 12), [], `seed ${seed}: ${harm.length} after ${outsider.told} attempts`)
      t.same(
        [heard.length, new Set(heard).size],
        [4 * ROUNDS, 4 * ROUNDS],
        'each message is delivered once',
      )
      t.equal(
        team.clusters.every(({ members }) => members.length === 4),
        true,
      )
    })
  }
})
