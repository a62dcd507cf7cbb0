import type { Entities, EntityTable } from '../../../lib/entities/index.js'
import {
  BILLER_KEY,
  type BillingJournal,
  type BillingState,
  PAYER_KEY,
  WALLET_KEY,
} from './billing-journal.js'
import type { Expectation } from './loss-audit.js'
import { oneOf } from './workload.js'

const KINDS = ['bill', 'bill', 'bill', 'plain', 'idempotent']
/** The share of the random calls that are accompanied by a call about a payment. */
const CALL_SHARE = 0.3
/** From this number of failures, the documented backoff of the alarm can outlast an ordinary audit. */
const MANY_FAILURES = 4
/** The longest backoff, for the pending retry and for the two throws that a payment may still have. */
const LONG_BACKOFFS_MS = 3 * 75_000

/** Checks that a repeated method gets no result of another call, and that a retried alarm repeats no change. */
export class BillingWorkload {
  /** The time that the audit must add for the backoff of the alarm. */
  backoffMs = 0
  private count = 0
  /** How often the operator has allowed each payment to repeat its charge. */
  private readonly releases = new Map<string, number>()

  /** Sometimes makes a random call. Its failure does not matter, because the states are audited. */
  call(journals: Entities<BillingJournal>): void {
    if (Math.random() < CALL_SHARE) void this.request(journals, oneOf(KINDS))
  }

  /** Makes a call of one of the `KINDS`. The promise never rejects. */
  request(journals: Entities<BillingJournal>, kind: string): Promise<void> {
    const id = `${kind}-${++this.count}`
    const made =
      kind === 'bill' ? journals.get(BILLER_KEY).bill(id) : journals.get(PAYER_KEY).owe(id)
    return made.catch(() => {})
  }

  /** Describes the first violation in the stored states, or else a payment that has not been made. */
  async findProblem(
    journals: Entities<BillingJournal>,
    table: EntityTable,
    expectationFor: (key: string) => Expectation,
  ): Promise<string | undefined> {
    const keys = [BILLER_KEY, PAYER_KEY, WALLET_KEY]
    // The wallet is read last, so that it contains every charge of the other two.
    const states: BillingState[] = []
    for (const key of keys)
      states.push(JSON.parse((await table.load(key))?.data ?? '{}').state ?? {})
    const [{ bills = {} }, { dues = [], paid = [] }, { charges = {} }] = states
    const isIntact = keys.every((key) => expectationFor(key) === 'linearizable')
    const wrong = Object.entries(bills).find(([, values]) => new Set(values).size > 1)
    if (wrong !== undefined) return `${wrong[0]} has received the result of other arguments`
    const violation = isIntact ? this.findWrongCharge(bills, paid, charges) : undefined
    if (violation !== undefined || dues.length === 0) return violation
    await this.releaseIfHeld(journals, dues[0])
    return `the alarm of "${PAYER_KEY}" has not paid [${dues}]`
  }

  private findWrongCharge(
    bills: NonNullable<BillingState['bills']>,
    paid: readonly string[],
    charges: NonNullable<BillingState['charges']>,
  ): string | undefined {
    for (const [id, { length }] of Object.entries(charges)) {
      if (length > 1 + (this.releases.get(id) ?? 0)) return `${id} was charged ${length} times`
    }
    const uncharged =
      Object.keys(bills).find((id) => charges[id]?.[0] !== bills[id][0]) ??
      paid.find((id) => charges[id] === undefined)
    if (uncharged !== undefined) return `${uncharged} was committed without its charge`
    const held = [...this.releases.keys()].find((id) => id.startsWith('idempotent'))
    return held && `${held} has needed an operator`
  }

  /** The operator knows only what gyre reports, so an alarm that waits unreported fails the audit. */
  private async releaseIfHeld(journals: Entities<BillingJournal>, id: string): Promise<void> {
    const { state, alarm, lastErrors } = await journals.inspect(PAYER_KEY)
    if ((alarm?.failures ?? 0) >= MANY_FAILURES) this.backoffMs = LONG_BACKOFFS_MS
    const isHeld = lastErrors.some(({ message }) => message.includes('is not retried'))
    if (!isHeld || (state as BillingState | undefined)?.dues?.[0] !== id) return
    this.releases.set(id, (this.releases.get(id) ?? 0) + 1)
    await journals.repair(PAYER_KEY, { action: 'retry' })
  }
}
