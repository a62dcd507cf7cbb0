import { setTimeout as sleep } from 'node:timers/promises'
import {
  findDisorder,
  findForeignItem,
  type LogOperation,
} from '../../../sim/histories/append-log.js'
import { History } from '../../../sim/histories/history.js'
import type { Fleet, FleetMember } from './fleet.js'

/** Each member receives a call at this interval, even while its earlier calls are waiting. */
const CALL_INTERVAL_MS = 60
const MAX_CALLS_IN_FLIGHT = 256
const BURST_CALLS_PER_MEMBER = 16
const MAX_BURST_WAIT_MS = 50
/**
 * Most calls go to the newest keys, and a new key is added at a fixed interval. Each key is
 * therefore busy during several faults, but its list stays short enough to check quickly.
 */
const BUSY_KEYS = 48
const NEW_KEY_INTERVAL_MS = 300

const below = (limit: number): number => Math.floor(Math.random() * limit)

/** Appends unique items to lists and reads the lists through all members, and records the history. */
export class Callers {
  /** How often each error code has occurred. The outcome of these calls is unknown. */
  readonly errors: Record<string, number> = {}
  private readonly fleet: Fleet
  private readonly history: History<string | undefined, readonly string[]>
  private readonly calls = new Set<Promise<unknown>>()
  private readonly timer: NodeJS.Timeout
  private itemCount = 0

  constructor(fleet: Fleet) {
    this.fleet = fleet
    this.history = new History(() => fleet.now())
    this.timer = setInterval(() => this.callAllMembers(), CALL_INTERVAL_MS)
  }

  get operations(): readonly LogOperation[] {
    return this.history.operations
  }

  /** Makes many calls, and resolves when the first has finished and the others are in flight. */
  async burst(): Promise<void> {
    const calls = Array.from({ length: BURST_CALLS_PER_MEMBER }, () => this.callAllMembers())
    await Promise.race([...calls.flat(), sleep(MAX_BURST_WAIT_MS)])
  }

  /** Stops making calls, and waits for the calls in flight. */
  async stop(): Promise<void> {
    clearInterval(this.timer)
    await Promise.all(this.calls)
  }

  /** Appends to every key that has been used, and returns the keys for which the call failed. */
  async findUnservedKeys(): Promise<string[]> {
    const keys = [...new Set(this.operations.map(({ key }) => key))]
    const { members } = this.fleet
    const lists = await Promise.all(
      keys.map((key, at) => this.call(members[at % members.length], key, this.newItem())),
    )
    return keys.filter((_, at) => lists[at] === undefined)
  }

  /** Returns the keys whose history is not linearizable, each with a reason and its operations. */
  findViolations(): { key: string; reason: string; operations: LogOperation[] }[] {
    const byKey = new Map<string, LogOperation[]>()
    for (const operation of this.operations) {
      if (!byKey.get(operation.key)?.push(operation)) byKey.set(operation.key, [operation])
    }
    return [...byKey].flatMap(([key, operations]) => {
      const reason = findForeignItem(operations) ?? findDisorder(operations)
      return reason === undefined ? [] : [{ key, reason, operations }]
    })
  }

  private callAllMembers(): Promise<unknown>[] {
    const calls = []
    const keyCount = BUSY_KEYS + Math.floor(this.fleet.now() / NEW_KEY_INTERVAL_MS)
    for (const member of this.fleet.members) {
      const { instance, isLeaving, requestsInFlight } = member
      if (instance === undefined || isLeaving || requestsInFlight >= MAX_CALLS_IN_FLIGHT) continue
      const key = `k${keyCount - below(below(10) === 0 ? keyCount : BUSY_KEYS)}`
      const call = this.call(member, key, below(3) === 0 ? undefined : this.newItem())
      this.calls.add(call)
      void call.then(() => this.calls.delete(call))
      calls.push(call)
    }
    return calls
  }

  /** Appends `item`, or reads if it is undefined. Resolves with undefined if the call fails. */
  private call(member: FleetMember, key: string, item: string | undefined): Promise<unknown> {
    return this.history.call(this.fleet.members.indexOf(member), key, item, async () => {
      try {
        return await member.run(item === undefined ? 'read' : 'append', key, item)
      } catch (error) {
        const code = String((error as { code?: string }).code)
        this.errors[code] = (this.errors[code] ?? 0) + 1
        throw error
      }
    })
  }

  private newItem(): string {
    return (this.itemCount++).toString(36)
  }
}
