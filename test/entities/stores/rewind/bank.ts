import { Entity, EntityLog, EntityTask } from '../../../../lib/entities/index.js'
import type { EntityRecord } from '../../../../lib/entities/records/entity-record.js'
import { parseRecord } from '../../../../lib/entities/records/record-parser.js'
import { wakeTimeOfLogs } from '../../../../lib/entities/records/stored-logs.js'

// A service whose background work leaves a trace, and the audit of that work after a restore.

export const TYPE = 'accounts'
const [SHOPS, LEDGERS] = [4, 2]
/** An entry of this length fills a page of a log. */
const ENTRY_LENGTH = 9_000

const ledgerOf = (id: number): string => `ledger${id % LEDGERS}`
const hasNestedCall = (id: number): boolean => id % 3 === 0
export const shopOf = (id: number): string => `shop${id % SHOPS}`

interface AccountState {
  credits: number[]
  notes: string[]
  order?: number
  hasRung?: boolean
  isPacked?: boolean
}

export class Account extends Entity {
  state: AccountState = { credits: [], notes: [] }
  history = new EntityLog<string>(this, 'history')
  pack = new EntityTask(
    this,
    'pack',
    () => new Promise((resolve) => setTimeout(resolve, 30)),
    ({ status }) => void (this.state.isPacked = status === 'completed'),
  )

  /** Sends a message. Every fifth customer also starts all other kinds of work. */
  pay(id: number): void {
    this.send<Account>((this.env as any).accounts, shopOf(id)).credit(id)
    if (id % 5 !== 0) return
    this.state.order = id
    this.setAlarm(Date.now() + 20)
    this.pack.start()
    this.history.append('x'.repeat(ENTRY_LENGTH))
  }

  /** A test can hold back all messages with a promise in `env.gate`. */
  async credit(id: number): Promise<void> {
    await (this.env as any).gate
    this.state.credits.push(id)
    if (hasNestedCall(id)) await this.noteInLedger('credit', id)
  }

  note(text: string): void {
    this.state.notes.push(text)
  }

  async alarm(): Promise<void> {
    await this.noteInLedger('alarm', this.state.order as number)
    this.state.hasRung = true
  }

  async countEntries(): Promise<number> {
    return (await this.history.read()).length
  }

  private noteInLedger(kind: string, id: number): Promise<void> {
    return (this.env as any).accounts.get(ledgerOf(id)).note(`${kind} ${id}`)
  }
}

/** The records of all accounts at one moment. */
export class Books {
  readonly records = new Map<string, EntityRecord>()
  private readonly rows: ReadonlyMap<string, string>

  constructor(rows: Iterable<readonly [key: string, data: string]>) {
    this.rows = new Map(rows)
    for (const [key, data] of this.rows) this.records.set(key, parseRecord(data))
  }

  /** The ids of the payments whose messages are in an outbox. */
  get messages(): number[] {
    return [...this.records.values()].flatMap(({ outbox }) => outbox.map(({ args }) => +args[0]))
  }

  /** The messages that their receivers have not applied yet. */
  get undelivered(): number[] {
    return this.messages.filter((id) => this.credits(id) === 0)
  }

  /** Returns the ids of a sender's messages if the `restored` books contain the same record of that sender. */
  unchangedMessages(restored: Books, key: string): number[] {
    if (this.rows.get(key) !== restored.rows.get(key)) return []
    return this.records.get(key)?.outbox.map(({ args }) => +args[0]) ?? []
  }

  /**
   * Returns the messages in the documented gap. Their receivers have applied them in the lost period, in which
   * their senders have committed nothing, so a removal from the outbox that is on its way still succeeds.
   */
  gapOf(restored: Books): number[] {
    return [...this.records.keys()]
      .flatMap((key) => this.unchangedMessages(restored, key))
      .filter((id) => this.credits(id) > 0 && restored.credits(id) === 0)
  }

  /** The messages in the `restored` books that have been neither applied nor listed as dropped. */
  vanished(restored: Books): number[] {
    const { dropped } = this
    return restored.messages.filter((id) => this.credits(id) === 0 && !dropped.has(id))
  }

  /** The keys that have a message, an alarm, a task or an unwritten page. */
  get busy(): string[] {
    return [...this.records].flatMap(([key, { outbox, alarm, tasks, logs }]) => {
      const hasPage = logs !== undefined && wakeTimeOfLogs(logs) === 0
      return outbox.length > 0 || alarm || tasks || hasPage ? [key] : []
    })
  }

  /** The error of each dropped message, by the id of its payment. */
  get dropped(): Map<number, string> {
    const all = [...this.records.values()].flatMap(({ dropped }) => dropped?.list ?? [])
    return new Map(all.map(({ 4: { args, error } }) => [+args[0], error]))
  }

  /** No method throws by itself, so these messages have had a nested call rejected by a floor. */
  get failed(): number[] {
    return [...this.dropped].flatMap(([id, error]) => (error.includes('back in time') ? [] : id))
  }

  stateOf(key: string): AccountState {
    return JSON.parse(this.records.get(key)?.state || '{"credits":[],"notes":[]}')
  }

  /**
   * Returns how these books break the guarantees for the work in the `restored` books. If that work
   * is `protected`, nothing may be dropped, and every nested call must have run exactly once. Only the
   * messages in the `gap` may vanish.
   */
  violations(restored: Books, isProtected: boolean, gap: readonly number[] = []): string[] {
    const { dropped } = this
    const found = this.vanished(restored)
      .filter((id) => !gap.includes(id))
      .map((id) => `message ${id} has vanished`)
    for (const id of restored.messages) {
      const credits = this.credits(id)
      if (credits > 1) found.push(`message ${id} was applied ${credits} times`)
      else if (isProtected && dropped.has(id)) found.push(`message ${id} was dropped`)
      else if (isProtected && hasNestedCall(id) && this.notes('credit', id) !== 1)
        found.push(`the nested call of message ${id} ran ${this.notes('credit', id)} times`)
    }
    for (const key of restored.busy) {
      const { order, hasRung, isPacked } = this.stateOf(key)
      if (order === undefined) continue
      if (!hasRung || !isPacked) found.push(`the alarm or the task of ${key} has not finished`)
      else if (isProtected && this.notes('alarm', order) !== 1)
        found.push(`the nested call of alarm ${order} ran ${this.notes('alarm', order)} times`)
    }
    return found
  }

  private credits(id: number): number {
    return this.stateOf(shopOf(id)).credits.filter((one) => one === id).length
  }

  private notes(kind: string, id: number): number {
    return this.stateOf(ledgerOf(id)).notes.filter((one) => one === `${kind} ${id}`).length
  }
}
