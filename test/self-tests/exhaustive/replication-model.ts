import { fmix32 } from '../../../lib/base/hash.js'
import { type Membership, Replica } from '../../../lib/entities/stores/replication/index.js'
import type { ReplicationBounds } from '../plants/replication-bounds.js'
import { type Interned, Interner } from './interner.js'
import { type Input, KEY, type Packet, ReplicaSteps } from './replica-steps.js'
import {
  canReach,
  changesOf,
  type Conditions,
  MEMBERS,
  membershipOf,
  strangersOf,
} from './replication-conditions.js'
import * as Ledgers from './replication-ledger.js'
import type { Model, Move } from './search.js'

/** A state of the model. Its parts are immutable, so a shallow copy is enough. */
export interface ReplicationState {
  replicas: readonly Interned<Replica>[]
  /** The messages in transit, ordered by link. Each link delivers its messages in order. */
  packets: readonly Interned<Packet>[]
  /** The messages that were taken off their link, and can arrive at any time or never. */
  delayed: readonly Interned<Packet>[]
  conditions: Interned<Conditions>
  ledger: Interned<Ledgers.Ledger>
  changes: number
  delays: number
  timers: number
}

type State = ReplicationState

/** One slot of the memory store with one backup, on the real `Replica` of three members. */
export class ReplicationModel implements Model<State> {
  readonly start: State
  private readonly bounds: ReplicationBounds
  private readonly interner = new Interner()
  private readonly steps = new ReplicaSteps(this.interner)
  private readonly cache = new Map<string, unknown>()

  constructor(bounds: ReplicationBounds) {
    const { members = MEMBERS, delays = 0, timers = 0 } = bounds
    const running = [...members].map((member) => `${member}1`)
    const processes = { running, founders: running, ended: [], starts: 0, leaving: [] }
    const network = { cuts: [], pastCuts: [], isConcealed: false, isOverdue: false }
    const conditions = { ...processes, ...network, preference: MEMBERS }
    this.bounds = bounds
    const state: State = {
      replicas: [],
      packets: [],
      delayed: [],
      conditions: this.interner.intern<Conditions>(conditions),
      ledger: this.interner.intern(Ledgers.EMPTY_LEDGER),
      changes: 0,
      delays,
      timers,
    }
    this.follow(state, state.conditions)
    for (const name of running) this.input(state, name, this.noticeOf(state, name))
    while (state.packets.length > 0) this.deliver(state, 'packets', 0)
    this.start = state
  }

  copy(state: State): State {
    return { ...state }
  }

  hash(state: State): number {
    let [low, high] = [1, 2]
    const mix = (bits: number): void => {
      low = fmix32(low ^ bits)
      high = fmix32((high + bits) | 0)
    }
    for (const list of [state.replicas, state.packets, state.delayed]) {
      for (const { id } of list) mix(id)
      mix(-1)
    }
    const { conditions, ledger, changes, delays, timers } = state
    for (const part of [conditions.id, ledger.id, changes, delays, timers]) mix(part)
    return (low >>> 0) * 2 ** 21 + (high & 0x1fffff)
  }

  moves(state: State): Move<State>[] {
    const moves: Move<State>[] = []
    this.addDeliveries(state, moves)
    for (const { value: replica } of state.replicas) {
      const { name } = replica
      moves.push(this.noticeMove(state, name))
      if (this.bounds.hasStrangers) this.addStrangers(state, replica, moves)
      if (replica.view?.slots[0].holders[0] === name) this.addOperations(state, replica, moves)
      if (state.timers > 0) moves.push(...this.timerMoves(state, name))
    }
    moves.push(...this.changeMoves(state))
    return moves
  }

  broken({ replicas, ledger }: State): string | undefined {
    for (const { value: replica } of replicas) {
      const loss = Ledgers.findLoss(ledger.value, replica.name, storedBy(replica) ?? '')
      if (loss !== undefined) return loss
    }
    return undefined
  }

  private addDeliveries(state: State, moves: Move<State>[]): void {
    for (const list of ['packets', 'delayed'] as const) {
      let isBlocked = false
      state[list].forEach((packet, index, all) => {
        const { from, to } = packet.value
        const isQueued =
          list === 'packets' && index > 0 && linkOf(all[index - 1]) === linkOf(packet)
        if (isQueued || isBlocked || !canReach(state.conditions.value, from, to)) return
        isBlocked = list === 'packets' && this.bounds.isOrdered === true
        const [arrives, isDelayed] = this.cached(`${packet.id}`, () => describe(packet.value))
        moves.push([arrives, (next) => this.deliver(next, list, index)])
        if (list === 'delayed' || state.delays === 0) return
        const delay = (next: State): void => {
          next.delays--
          next.packets = all.toSpliced(index, 1)
          next.delayed = [...next.delayed, packet].toSorted((a, b) => a.id - b.id)
        }
        moves.push([isDelayed, delay])
      })
    }
  }

  private addOperations({ ledger }: State, replica: Replica, moves: Move<State>[]): void {
    const { name } = replica
    const stored = storedBy(replica)
    const create = (): Move<State>[] => {
      const { calls, started } = ledger.value
      const open = calls.filter(({ at }) => at === undefined)
      const retries = open.map((call) => this.executeMove('retries', ledger.value, call, name))
      const kind = this.bounds.operations.at(started)
      if (kind === undefined) return retries
      const next = Ledgers.startCall(ledger.value, kind, stored)
      return [...retries, this.executeMove('starts', next, next.calls[calls.length], name)]
    }
    moves.push(...this.cached(`operations ${ledger.id} ${name} ${stored}`, create))
  }

  private executeMove(
    verb: string,
    ledger: Ledgers.Ledger,
    { operation }: Ledgers.OpenCall,
    name: string,
  ): Move<State> {
    const sent = this.interner.intern(Ledgers.sendCall(ledger, operation.id, name))
    const input = this.interner.intern({ operation })
    const execute = (next: State): void => {
      next.ledger = sent
      this.input(next, name, input)
    }
    return [`${name} ${verb} ${operation.kind} ${operation.id}`, execute]
  }

  /** Lets a replica learn of processes from gossip before it has greeted them. */
  private addStrangers(state: State, replica: Replica, moves: Move<State>[]): void {
    const strangers = strangersOf(state.conditions.value, replica.name)
    const isNew = strangers.every((name) => !replica['membership'].live.includes(name))
    if (isNew && strangers.length > 0) moves.push(this.noticeMove(state, replica.name, strangers))
  }

  private noticeMove(state: State, name: string, strangers: string[] = []): Move<State> {
    return this.cached(`notice ${state.conditions.id} ${name} ${strangers}`, () => {
      const input = this.noticeOf(state, name, strangers)
      const notice = (next: State): void => {
        const { value } = next.replicas.find((one) => one.value.name === name) as Interned<Replica>
        // The driver passes a membership on only if it has changed.
        if (value['membership'] !== input.value.membership) this.input(next, name, input)
      }
      const seen = [
        ...input.value.membership.live,
        ...strangers.map((one) => `the stranger ${one}`),
      ]
      return [`${name} sees ${seen.join(', ')}`, notice]
    })
  }

  private noticeOf(
    { conditions }: State,
    name: string,
    strangers?: string[],
  ): Interned<{ membership: Membership }> {
    return this.interner.intern({ membership: membershipOf(conditions.value, name, strangers) })
  }

  private timerMoves({ conditions }: State, name: string): Move<State>[] {
    return this.cached(`timers ${conditions.id} ${name}`, () => {
      const peers = conditions.value.running.filter((other) => other !== name)
      const timers: [string, Input][] = [
        ['stops waiting for votes', { timer: 'timeout' }],
        ['reports its view', { timer: 'sync' }],
        ...peers.map((peer): [string, Input] => [
          `repeats requests to ${peer}`,
          { resendTo: peer },
        ]),
      ]
      return timers.map(([action, timer]): Move<State> => {
        const input = this.interner.intern(timer)
        const expire = (next: State): void => void (this.input(next, name, input) && next.timers--)
        return [`${name} ${action}`, expire]
      })
    })
  }

  private changeMoves({ conditions, changes }: State): Move<State>[] {
    return this.cached(`changes ${conditions.id} ${changes}`, () => {
      const wanted = this.bounds.changes[changes]
      const possible = changesOf(conditions.value).filter(([name]) => {
        return name === wanted || name.startsWith(`${wanted} `)
      })
      return possible.map(([name, result]): Move<State> => {
        const interned = this.interner.intern(result)
        const change = (next: State): void => {
          next.changes++
          this.follow(next, interned)
        }
        return [name, change]
      })
    })
  }

  /** Starts and ends processes according to new conditions. */
  private follow(state: State, conditions: Interned<Conditions>): void {
    const { running } = conditions.value
    const { ledger } = state
    state.conditions = conditions
    state.replicas = running.map((name) => {
      const options = { name, slots: 1, backups: 1, minMembers: Ledgers.MIN_MEMBERS }
      const create = (): Interned<Replica> => this.interner.intern(new Replica(options))
      return state.replicas.find(({ value }) => value.name === name) ?? this.cached(name, create)
    })
    state.packets = state.packets.filter(({ value }) => running.includes(value.to))
    state.delayed = state.delayed.filter(({ value }) => running.includes(value.to))
    state.ledger = this.cached(`orphans ${ledger.id} ${conditions.id}`, () => {
      return this.interner.intern(Ledgers.releaseCalls(ledger.value, running))
    })
  }

  private deliver(state: State, list: 'packets' | 'delayed', index: number): void {
    const packet = state[list][index]
    state[list] = state[list].toSpliced(index, 1)
    this.input(state, packet.value.to, packet)
  }

  /** Passes an input to a replica. Returns whether the input had any effect. */
  private input(state: State, name: string, input: Interned<Input>): boolean {
    const index = state.replicas.findIndex(({ value }) => value.name === name)
    const before = state.replicas[index]
    const { replica, packets, finished, adoptions } = this.steps.step(before, input)
    const conditions = state.conditions.value
    state.replicas = state.replicas.with(index, replica)
    if (packets.length > 0) {
      const sent = packets.filter(({ value }) => conditions.running.includes(value.to))
      state.packets = [...state.packets, ...sent].sort((a, b) => linkOf(a) - linkOf(b))
    }
    if (adoptions.length + finished.length > 0) {
      const key = `step ${state.ledger.id} ${state.conditions.id} ${before.id} ${input.id}`
      state.ledger = this.cached(key, () => {
        let ledger = state.ledger.value
        for (const adoption of adoptions) ledger = Ledgers.adoptView(ledger, adoption, conditions)
        return this.interner.intern(finished.reduce(Ledgers.finishCall, ledger))
      })
    }
    return replica !== before || packets.length > 0
  }

  private cached<T>(key: string, create: () => T): T {
    let value = this.cache.get(key) as T | undefined
    if (value === undefined) this.cache.set(key, (value = create()))
    return value
  }
}

function storedBy(replica: Replica): string | undefined {
  return replica.rows[0].get(KEY)?.etag
}

function linkOf({ value: { from, to } }: Interned<Packet>): number {
  return 256 * from.charCodeAt(0) + to.charCodeAt(0)
}

function describe({ from, to, message }: Packet): [arrives: string, isDelayed: string] {
  const name = `${message.body.type} of view ${message.viewNumber} from ${from}`
  return [`${to} receives ${name}`, `${name} to ${to} is delayed`]
}
