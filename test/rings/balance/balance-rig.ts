import { decodeUserPacket, encodeUserPacket } from '../../../lib/wire/index.js'
import {
  type BalanceMessage,
  Balancer,
  LoadMeter,
  ROUND_MS,
  type Refusal,
} from '../../../lib/rings/balance/index.js'
import type { Participant } from '../../../lib/rings/ownership/index.js'
import { Ring } from '../../../lib/rings/placement/index.js'

export interface RigMember {
  participant: Participant
  readonly balancer: Balancer
  readonly meter: LoadMeter
  refusesSlots: Refusal | undefined
  /** Returns the fraction of a slot's calls that fail on this member, without reporting a cost. */
  failing: (slot: number) => number
  /** The fraction of the usual calls that arrive, because the clients wait for this member. */
  pace: number
  isOverloaded?: boolean
  /** A slot whose data this member cannot run. */
  tooNew?: number
  readonly runs: { failures: number; active: number }[]
  /** What one call costs this member, if it reports costs. */
  cost: number | undefined
}

/** Runs the balancers of a ring without the ownership protocol. A slot moves as soon as it is pinned. */
export class BalanceRig {
  readonly ring: Ring
  readonly members: Map<string, RigMember> = new Map()
  /** The calls per second of each slot. */
  rates: number[]
  /** The number of slots that have changed their owner while the members stayed the same. */
  moves = 0
  readonly sent: {
    readonly from: string
    readonly message: BalanceMessage
    readonly bytes: number
  }[] = []
  isLost: (from: string, to: string, message: BalanceMessage) => boolean = () => false
  owners: (string | undefined)[] = []
  private readonly inFlight: (() => void)[] = []
  private now = 0
  private state: number

  constructor(size: number, slots: number = 256, seed: number = 1) {
    this.state = seed * 7_919
    this.ring = new Ring({ slots, seed: `rig ${seed}` })
    this.rates = Array(slots).fill(0)
    for (let index = 0; index < size; index++) this.start(`m${index}`)
    this.follow()
  }

  /** Returns a fraction between 0 and 1. */
  readonly random = (): number =>
    (this.state = (this.state * 48_271) % 2_147_483_647) / 2_147_483_647

  /** Starts or restarts a member. Call `follow` afterwards. */
  start(id: string): void {
    const { ring } = this
    const meter = new LoadMeter(ring.slots)
    const runs = this.rates.map(() => ({ failures: 0, active: 0 }))
    const random = (): number => Math.floor(this.random() * 2 ** 32)
    const balancer = new Balancer(id, ring.slots, meter, {
      send: (to, message) => this.send(id, to, message),
      random,
      holds: (slot) => this.owners[slot] === id,
      countKeys: () => 0,
      runsOf: (slot) => runs[slot],
      unpinnedOwner: (slot) => ring.ownerOfSlot(slot),
      isTooNew: (slot) => this.member(id).tooNew === slot,
      isEligible: ({ part, state }) => part === 'in' && state === 'alive',
      refusesSlots: () => this.member(id).refusesSlots,
    })
    const participant = { id, state: 'alive', part: 'in', balanceId: random() } as const
    const healthy = { refusesSlots: undefined, failing: () => 0, pace: 1, cost: undefined }
    this.members.set(id, { participant, balancer, meter, runs, ...healthy })
  }

  member(id: string): RigMember {
    return this.members.get(id) as RigMember
  }

  change(id: string, change: Partial<Participant>): void {
    this.member(id).participant = { ...this.member(id).participant, ...change }
    this.follow()
  }

  follow(): void {
    const all = [...this.members.values()].map(({ participant }) => participant)
    this.ring.update(all.filter(({ part, state }) => part === 'in' && state === 'alive'))
    for (const { balancer } of this.running) balancer.follow(all)
    this.deliver()
    this.place()
  }

  slotsOf(id: string): number[] {
    return this.owners.flatMap((owner, slot) => (owner === id ? [slot] : []))
  }

  loadOf(id: string): number {
    const calls = this.slotsOf(id).reduce((sum, slot) => sum + this.rates[slot], 0)
    return calls * (this.member(id).cost ?? 1)
  }

  run(seconds: number): void {
    for (let left = seconds * 1_000; left > 0; left -= ROUND_MS) {
      this.now += ROUND_MS
      this.rates.forEach((rate, slot) => this.call(slot, (rate * ROUND_MS) / 1_000))
      for (const { balancer, meter, isOverloaded } of this.running) {
        if (isOverloaded) meter.reportOverload()
        balancer.round(this.now)
        this.deliver()
      }
      this.moves += this.place()
    }
  }

  private get running(): RigMember[] {
    return [...this.members.values()].filter(({ participant }) => participant.state === 'alive')
  }

  private call(slot: number, mean: number): void {
    const { meter, cost, failing, pace, runs } = this.member(this.owners[slot] as string)
    for (let time = -Math.log(this.random()); time < pace * mean; time -= Math.log(this.random())) {
      meter.count(slot)
      if (failing(slot) > 0 && this.random() < failing(slot)) runs[slot].failures++
      else if (cost !== undefined) meter.addCost(slot, cost)
    }
  }

  private place(): number {
    const before = this.owners
    const { pins } = this.running[0].balancer
    this.owners = this.rates.map((_, slot) => pins.get(slot) ?? this.ring.ownerOfSlot(slot))
    return this.owners.filter((owner, slot) => owner !== before[slot]).length
  }

  private send(from: string, to: string, message: BalanceMessage): void {
    const bytes = encodeUserPacket({ ring: { name: 'rig', message } })
    this.sent.push({ from, message, bytes: bytes.length })
    if (this.isLost(from, to, message)) return
    this.inFlight.push(() => {
      const decoded = decodeUserPacket(bytes)?.ring?.message as BalanceMessage
      if (!this.member(to).balancer.receive(from, decoded))
        throw new Error(`invalid ${message.kind}`)
    })
  }

  private deliver(): void {
    while (this.inFlight.length > 0) for (const deliver of this.inFlight.splice(0)) deliver()
  }
}

/** Returns a rig whose members each receive `load` calls per second, and have measured them. */
export function evenRig(
  size: number,
  slots: number = 128,
  load: number = 100,
  seed: number = 1,
): BalanceRig {
  const rig = new BalanceRig(size, slots, seed)
  for (const id of rig.members.keys()) setLoad(rig, id, load)
  rig.run(10)
  return rig
}

export function setLoad(
  rig: BalanceRig,
  id: string,
  load: number,
  slots: readonly number[] = rig.slotsOf(id),
): void {
  for (const slot of slots) rig.rates[slot] = load / slots.length
}

export function ratioOf(rig: BalanceRig): number {
  const weights = [...rig.members.values()].map(({ participant }) => participant.weight ?? 1)
  const loads = [...rig.members.keys()].map((id) => rig.loadOf(id))
  const mean = loads.reduce((a, b) => a + b) / weights.reduce((a, b) => a + b)
  return Math.max(...loads.map((load, at) => load / weights[at])) / mean
}
