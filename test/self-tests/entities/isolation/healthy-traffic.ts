import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { BAD, type SubjectService } from './subject-service.js'

const KEYS = 12
/** Some alarms are set by a timer on their owner, and the later ones are found by its poll. */
const MAX_REMINDER_MS = 4_000

export const OPERATIONS = ['call', 'nested call', 'message', 'alarm'] as const

export type Operation = (typeof OPERATIONS)[number]

/** The measurements of the healthy keys in one period. */
export interface Experience {
  /** The latencies in milliseconds. That of an alarm counts from the time at which it was due. */
  readonly latencies: Readonly<Record<Operation, number[]>>
  /** The bytes that were written for each operation. */
  bytes: number
}

/** Uses the healthy keys in every way, and keeps a ledger of what each of them must have counted. */
export class HealthyTraffic {
  readonly failures: string[] = []
  private readonly world: SimulatedWorld
  private readonly service: SubjectService
  /** The operations that have not finished, by ticket. Each function records the latency. */
  private readonly pending = new Map<number, () => void>()
  /** A call that has failed may or may not have counted. */
  private readonly ledger = new Map<string, { least: number; most: number }>()
  private tickets = 0

  constructor(world: SimulatedWorld, service: SubjectService) {
    this.world = world
    this.service = service
    service.onArrival = (ticket) => this.finish(ticket)
  }

  get unfinished(): number {
    return this.pending.size
  }

  /** Starts operations for a while. Those that finish later are still added to the result. */
  async run(forMs: number, intervalMs: number): Promise<Experience> {
    const { world } = this
    const latencies = { call: [], 'nested call': [], message: [], alarm: [] }
    const [endMs, tickets, bytes] = [world.now + forMs, this.tickets, this.bytes]
    while (world.now < endMs) {
      this.start(++this.tickets, latencies)
      await world.sleep(intervalMs * (0.5 + Math.random()))
    }
    return { latencies, bytes: (this.bytes - bytes) / (this.tickets - tickets) }
  }

  /** Describes the first key that has lost an operation, or has counted one twice. */
  async findMiscount(): Promise<string | undefined> {
    const entries = [...this.ledger]
    const counts = await this.service.call((subjects) => {
      return Promise.all(entries.map(([key]) => subjects.get(key).read()))
    })
    const at = entries.findIndex(
      ([, { least, most }], i) => !(counts[i] >= least && counts[i] <= most),
    )
    if (at < 0) return undefined
    const [key, { least }] = entries[at]
    return `the healthy key "${key}" has counted ${counts[at]} of ${least} operations`
  }

  private get bytes(): number {
    let sum = 0
    for (const [key, { bytes }] of this.service.usage) if (!key.startsWith(BAD)) sum += bytes
    return sum
  }

  private start(ticket: number, latencies: Experience['latencies']): void {
    const { world, service } = this
    const operation = OPERATIONS[ticket % OPERATIONS.length]
    const round = Math.floor(ticket / OPERATIONS.length)
    // An entity has only one alarm, and all nested calls meet in one counter.
    const number = operation === 'alarm' ? round : operation === 'nested call' ? 0 : round % KEYS
    const [key, via] = [`good ${operation} ${number}`, `good ${operation} via ${round % KEYS}`]
    const delayMs = operation === 'alarm' ? Math.ceil(MAX_REMINDER_MS * Math.random()) : 0
    const startMs = world.time / 1_000 + delayMs
    this.pending.set(ticket, () => latencies[operation].push(world.time / 1_000 - startMs))
    const entry = this.ledger.getOrInsertComputed(key, () => ({ least: 0, most: 0 }))
    entry.most++
    const call = service.call((subjects) => {
      if (operation === 'alarm') return subjects.get(key).remind(Date.now() + delayMs, ticket)
      if (operation === 'message') return subjects.get(via).post(key, ticket)
      const stub = subjects.get(operation === 'call' ? key : via)
      const added = operation === 'call' ? stub.add() : stub.relay(key, 'add')
      return added.then(() => this.finish(ticket))
    })
    call.then(
      () => entry.least++,
      (error: unknown) => {
        this.failures.push(String(error))
        this.pending.delete(ticket)
      },
    )
  }

  private finish(ticket: number): void {
    this.pending.get(ticket)?.()
    this.pending.delete(ticket)
  }
}
