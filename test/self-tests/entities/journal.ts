import { type Entities, Entity } from '../../../lib/entities/index.js'
import type { RepetitionAudit } from './repetition-audit.js'

/** What a journal needs from its process. */
export interface JournalEnv {
  readonly journals: Entities<Journal>
  readonly repetitions: RepetitionAudit
  /** Runs a method's body. A `misbehave` fault makes the body slow, hang or throw. */
  disturb<T>(body: () => T): T | Promise<T>
}

export interface JournalState {
  items: string[]
  /** The messages that this journal has sent and received, by the key of the other journal. */
  sent: Record<string, string[]>
  received: Record<string, string[]>
  /** The reminders that wait for the alarm. */
  reminders: string[]
  /** The number of alarms that were committed although no reminder was waiting. */
  idleAlarms: number
  value: string
}

/** The entity that the sweeps test. Its state records every effect, so that checks can audit it. */
export class Journal extends Entity<JournalEnv> {
  state: JournalState = {
    items: [],
    sent: {},
    received: {},
    reminders: [],
    idleAlarms: 0,
    value: '',
  }

  read(): string[] | Promise<string[]> {
    return this.env.disturb(() => this.state.items)
  }

  append(item: string): string[] | Promise<string[]> {
    this.state.items.push(item)
    return this.read()
  }

  /** Has every kind of effect, and then throws. */
  fail(item: string, to: string): never {
    this.state.items.push(item)
    this.send(this.env.journals, to).receive(item, this.key)
    this.setAlarm(0)
    throw new Error('the injected fault made this method throw')
  }

  /** Appends to another journal with a nested call, and then to this one. Returns both lists. */
  async relay(item: string, to: string): Promise<[own: string[], other: string[]]> {
    const other = await this.env.journals.get(to).append(item)
    return [await this.append(item), other]
  }

  post(item: string, to: string): string[] | Promise<string[]> {
    ;(this.state.sent[to] ??= []).push(item)
    this.send(this.env.journals, to).receive(item, this.key)
    return this.append(item)
  }

  async receive(item: string, from: string): Promise<void> {
    this.env.repetitions.started('message', item)
    ;(this.state.received[from] ??= []).push(item)
    try {
      await this.read()
    } catch {
      // A message whose method throws is dropped by design, so this method may only be slow.
    }
  }

  remind(item: string, inMs: number): string[] | Promise<string[]> {
    this.state.reminders.push(item)
    this.setAlarm(Date.now() + inMs)
    return this.append(item)
  }

  async alarm(): Promise<void> {
    this.env.repetitions.started('alarm', `of ${this.key} for [${this.state.reminders}]`)
    this.state.idleAlarms += Number(this.state.reminders.splice(0).length === 0)
    await this.read()
  }

  /** Replaces the value, and returns the previous one. An empty value destroys the entity. */
  swap(value: string): string | Promise<string> {
    const previous = this.state.value
    if (value === '') this.destroy()
    else this.state.value = value
    return this.env.disturb(() => previous)
  }
}
