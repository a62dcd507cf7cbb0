import { type Entities, Entity } from '../../../../lib/entities/index.js'
import { NEVER } from '../../../../sim/simulate/context/never.js'
import { FLOOD_MESSAGES, INJECTED, type Kind, MESSAGE_BYTES, SLOW_MS } from './misbehaviours.js'

/** A state of this size is just below the limit, and exceeds it after `GROWTH_BYTES` more. */
const FULL_BYTES = 1_000_000
const GROWTH_BYTES = 100_000

/** The dependencies that a process provides to its subjects. */
export interface SubjectEnv {
  readonly subjects: Entities<Subject>
  /** Records a run of a misbehaving entity's method. Returns how it must misbehave, if at all. */
  enter(key: string): Kind | undefined
  /** Records that a healthy entity has received a message, or has started its alarm. */
  arrive(ticket: number): void
  exit(): void
  /** Blocks the event loop for good. */
  block(): void
}

/** The entity of the isolation check. Healthy and misbehaving keys share this one type. */
export class Subject extends Entity<SubjectEnv> {
  state: { count: number; ticket?: number; padding: string } = { count: 0, padding: '' }

  read(): number {
    return this.state.count
  }

  add(): void {
    this.state.count++
  }

  relay(to: string, method: 'add' | 'misbehave'): Promise<void> {
    return this.env.subjects.get(to)[method]()
  }

  /** Without a ticket, the receiver misbehaves. */
  post(to: string, ticket?: number): void {
    this.send(this.env.subjects, to).receive(ticket)
  }

  /** Without a ticket, the alarm misbehaves. */
  remind(at: number, ticket?: number): void {
    this.state.ticket = ticket
    this.setAlarm(at)
  }

  alarm(): void | Promise<void> {
    return this.receive(this.state.ticket)
  }

  receive(ticket?: number): void | Promise<void> {
    if (ticket === undefined) return this.misbehave()
    this.env.arrive(ticket)
    this.add()
  }

  inflate(): void {
    this.state.padding = 'x'.repeat(FULL_BYTES)
  }

  flood(): void {
    const sink = this.send(this.env.subjects, `${this.key}/sink`)
    for (let i = 0; i < FLOOD_MESSAGES; i++) sink.absorb('x'.repeat(MESSAGE_BYTES))
  }

  absorb(_text: string): void | Promise<void> {
    return this.env.enter(this.key) === 'fills its outbox' ? NEVER : this.add()
  }

  /** If the store or the stored record causes the problem, this method only counts. */
  async misbehave(): Promise<void> {
    const { env } = this
    this.add()
    switch (env.enter(this.key)) {
      case 'is slow':
        return sleep(SLOW_MS)
      case 'hangs':
        return NEVER
      case 'throws':
        return fail()
      case 'forgets an await':
        return void sleep(5).then(fail)
      case 'throws in a timer':
        return new Promise(() => void setTimeout(fail, 5))
      case 'broadcasts late':
        return void setTimeout(() => this.broadcast('late'), 5)
      case 'floods a receiver':
      case 'fills its outbox':
        return this.flood()
      case 'grows to the limit':
        return void (this.state.padding += 'x'.repeat(GROWTH_BYTES))
      case 'exits':
        env.exit()
        return NEVER
      case 'blocks its process':
        env.block()
        return NEVER
    }
  }
}

function fail(): never {
  throw new Error(INJECTED)
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, ms))
}
