import { setTimeout as sleep } from 'node:timers/promises'
import { Rng } from '../../../lib/base/rng.js'
import type { Callers } from './callers.js'
import { DATABASE_IP, type Fleet, type FleetMember } from './fleet.js'

// The faults come in pairs, and the cluster recovers completely between two pairs. A pair starts with
// at least five members, and ends the processes of at most two. Every slot therefore keeps one of its
// three holders, and a majority of the voters remains. An id is reused only after its process has exited.

const [MIN_MEMBERS, MAX_MEMBERS] = [5, 6]
/** The range spans the detection time, so some faults end before a failover and others after it. */
const [MIN_FAULT_MS, MAX_FAULT_MS] = [200, 3_000]
/** Some partitions last long enough for requests to the database to time out repeatedly. */
const LONG_PARTITION_MS = 13_000
const MAX_GAP_MS = 500

interface Context {
  readonly fleet: Fleet
  readonly victim: FleetMember
  /** Another member, which a network fault may also affect. */
  readonly partner: FleetMember | undefined
  readonly variant: number
  /** Resolves when the fault has lasted long enough, and its recovery must start. */
  last(): Promise<void>
  newId(): string
}

interface Fault {
  /** Whether the victim's process ends, and its copies with it. */
  readonly endsProcess: boolean
  run(context: Context): Promise<void>
}

const FAULTS = {
  kill: {
    endsProcess: true,
    async run({ fleet, victim, last }) {
      await victim.kill()
      await last()
      await fleet.start(victim.id, victim.host)
    },
  },
  'hang and exit': {
    endsProcess: true,
    async run({ fleet, victim, last, newId }) {
      victim.child.kill('SIGSTOP')
      await last()
      await victim.kill()
      await fleet.start(newId(), victim.host)
    },
  },
  'vanished host': {
    endsProcess: true,
    async run({ fleet, victim, last, newId }) {
      fleet.unplug(victim.host)
      await victim.kill()
      await last()
      await fleet.start(newId())
    },
  },
  pause: {
    endsProcess: false,
    async run({ victim, last }) {
      victim.child.kill('SIGSTOP')
      await last()
      victim.child.kill('SIGCONT')
    },
  },
  partition: {
    endsProcess: false,
    async run({ fleet, victim, partner, variant, last }) {
      const minority = [victim.host.ip, partner?.host.ip]
      // If both sides can reach the database, two owners of a key compete for its row.
      const sharesDatabase = variant < 0.5
      const heal = fleet.cut((from, to) => {
        if (sharesDatabase && [from, to].includes(DATABASE_IP)) return false
        return minority.includes(from) !== minority.includes(to)
      })
      await last()
      heal()
    },
  },
  'one-way cut': {
    endsProcess: false,
    async run({ fleet, victim, partner, variant, last }) {
      const heal = fleet.cut((from, to) => {
        const [near, far] = variant < 0.5 ? [from, to] : [to, from]
        return near === victim.host.ip && (partner === undefined || far === partner.host.ip)
      })
      await last()
      heal()
    },
  },
  leave: {
    endsProcess: true,
    async run({ fleet, victim, last }) {
      await Promise.all([victim.leave(), last()])
      await fleet.start(victim.id, victim.host)
    },
  },
  'restart under the same id': {
    endsProcess: true,
    async run({ fleet, victim, last }) {
      await victim.kill()
      await Promise.all([fleet.start(victim.id, victim.host), last()])
    },
  },
  'replacement under a new id': {
    endsProcess: true,
    async run({ fleet, victim, last, newId }) {
      await Promise.all([victim.kill(), fleet.start(newId()), last()])
    },
  },
  'scaling up': {
    endsProcess: false,
    async run({ fleet, last, newId }) {
      await Promise.all([fleet.start(newId()), last()])
    },
  },
  'scaling down': {
    endsProcess: true,
    async run({ victim, last }) {
      await Promise.all([victim.leave(), last()])
    },
  },
} satisfies Record<string, Fault>

export type FaultName = keyof typeof FAULTS
export const FAULT_NAMES = Object.keys(FAULTS) as readonly FaultName[]

/** When the second fault of a pair starts, relative to the first. The pairs use these in turn. */
const TIMINGS = [
  'during',
  'during the recovery from',
  'during',
  'during the recovery from',
  'after',
]

/** A fault that has started. */
interface Injection {
  readonly affected: readonly FleetMember[]
  readonly durationMs: number
  readonly finished: Promise<void>
}

/** Draws faults, and injects them into a fleet. */
export class FaultInjector {
  /** The faults that have been injected, in order. */
  readonly injected: FaultName[] = []
  private readonly fleet: Fleet
  private readonly callers: Callers
  private readonly rng: Rng
  /** Ids are drawn at unpredictable moments, so they must not use up the numbers of `rng`. */
  private readonly idRng: Rng
  private readonly hasLongPartitions: boolean
  /** Faults are drawn without replacement, so that all kinds occur equally often. */
  private readonly deck: FaultName[] = []
  private idCount = 0

  constructor(fleet: Fleet, callers: Callers, rng: Rng, hasLongPartitions: boolean) {
    this.fleet = fleet
    this.callers = callers
    this.rng = rng
    this.idRng = new Rng(rng.next())
    this.hasLongPartitions = hasLongPartitions
  }

  /** Restores the usual number of members, and waits until the cluster has recovered. */
  async restore(): Promise<void> {
    const { fleet } = this
    const missing = Math.max(0, MIN_MEMBERS - fleet.members.length)
    await Promise.all(Array.from({ length: missing }, () => fleet.start(this.newId())))
    await fleet.recover()
    if (fleet.members.length <= MAX_MEMBERS) return
    await fleet.members[0].leave()
    await this.restore()
  }

  async injectPair(): Promise<void> {
    const timing = TIMINGS[(this.injected.length / 2) % TIMINGS.length]
    const [firstName, secondName] = [this.draw(), this.draw()]
    this.fleet.log(`next pair: ${secondName} ${timing} ${firstName}`)
    const first = this.inject(firstName, [])
    const injectSecond = async (): Promise<void> => {
      const share = this.rng.fraction()
      if (timing === 'during') await sleep(share * first.durationMs)
      else if (timing === 'after') await first.finished.then(() => sleep(share * MAX_GAP_MS))
      else await sleep(first.durationMs + share * MAX_GAP_MS)
      await this.inject(secondName, first.affected).finished
    }
    await Promise.all([first.finished, injectSecond()])
  }

  private inject(name: FaultName, earlier: readonly FleetMember[]): Injection {
    const { fleet, rng } = this
    const { endsProcess, run } = FAULTS[name] as Fault
    const candidates = fleet.members.filter(({ instance, isDoomed }) => instance && !isDoomed)
    const repeated = candidates.filter(({ id }) => earlier.some((member) => member.id === id))
    // If a cut has removed two holders of a slot from the view, the third holder must not end.
    const isRepeated = rng.fraction() < 0.3 || (endsProcess && earlier.length > 1)
    const victim = this.pick(isRepeated && repeated.length > 0 ? repeated : candidates)
    const other = this.pick(candidates.filter((member) => member !== victim))
    const isPair = rng.fraction() < 0.5 && (name === 'partition' || name === 'one-way cut')
    const partner = isPair ? other : undefined
    const isLong = rng.fraction() < 0.2 && name === 'partition' && this.hasLongPartitions
    const usualMs = MIN_FAULT_MS + rng.fraction() * (MAX_FAULT_MS - MIN_FAULT_MS)
    const durationMs = Math.round(isLong ? LONG_PARTITION_MS : usualMs)
    const variant = rng.fraction()
    const affected = name === 'scaling up' ? [] : partner ? [victim, partner] : [victim]
    const label = `${name} [${affected.map(({ id }) => id)}]`
    fleet.log(`${label} starts, with variant ${variant.toFixed(2)}, for ${durationMs} ms`)
    this.injected.push(name)
    victim.isDoomed = endsProcess
    const last = (): Promise<void> => sleep(durationMs)
    const context = { fleet, victim, partner, variant, last, newId: () => this.newId() }
    const finished = this.callers.burst().then(() => run(context))
    return { affected, durationMs, finished: finished.then(() => fleet.log(`${label} is over`)) }
  }

  private draw(): FaultName {
    if (this.deck.length === 0) this.deck.push(...FAULT_NAMES)
    return this.deck.splice(this.rng.below(this.deck.length), 1)[0]
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.rng.below(items.length)]
  }

  /** The random letter lets a new member have the lowest id, which breaks ties between halves. */
  private newId(): string {
    return `${'abcdefghijklmnopqrstuvwxyz'[this.idRng.below(26)]}${++this.idCount}`
  }
}
