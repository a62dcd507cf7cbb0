import type { EntityStub } from '../../../lib/entities/index.js'
import { Journal, type JournalEnv, type JournalState } from './journal.js'
import { type RunObserver, type TaskEvent, TaskJournal } from './task-journal.js'

/** The keys of the journal that bills in a method, of the one that bills in its alarm, and of their wallet. */
export const [BILLER_KEY, PAYER_KEY, WALLET_KEY] = ['ola', 'pia', 'wes']
/** The most payments that wait for the alarm. All of them must be made within the audit. */
const MAX_DUES = 3
const MAX_DELAY_MS = 300

export interface BillingState {
  /** What each committed bill has passed to the wallet, and the results that it has received. */
  bills?: Record<string, [amount: number, quoted: number, charged: number]>
  /** The payments that wait for the alarm, and those that it has committed. */
  dues?: string[]
  paid?: string[]
  /** The amounts that the wallet has been charged, by the id of the bill or the payment. */
  charges?: Record<string, number[]>
}

interface BillingEnv extends JournalEnv {
  readonly runs: RunObserver
}

/** A journal whose nested calls have other arguments in each run, and whose alarm throws after a write. */
export class BillingJournal extends TaskJournal {
  override state: JournalState & BillingState & { taskEvents?: TaskEvent[] } = new Journal().state

  quote(amount: number): number {
    return amount
  }

  /** An id that starts with "idempotent" is charged only once. */
  charge(id: string, amount: number): number {
    const amounts = ((this.state.charges ??= {})[id] ??= [])
    if (amounts.length === 0 || !id.startsWith('idempotent')) amounts.push(amount)
    return amount
  }

  async bill(id: string): Promise<void> {
    const amount = Math.random()
    const quoted = await this.wallet.quote(amount)
    const charged = await this.wallet.charge(id, amount)
    ;(this.state.bills ??= {})[id] = [amount, quoted, charged]
    await this.env.disturb(() => {})
  }

  owe(id: string): void {
    const dues = (this.state.dues ??= [])
    if (dues.length >= MAX_DUES) return
    if (dues.push(id) === 1) this.setAlarm(Date.now() + MAX_DELAY_MS * Math.random())
  }

  override async alarm(): Promise<void> {
    const { dues, paid = [] } = this.state
    if (dues === undefined) return super.alarm()
    const id = dues.shift() as string
    await this.wallet.charge(id, Date.now())
    await this.env.disturb(() => {})
    if (Math.random() < 0.6 && (this.env as BillingEnv).runs.allowThrow(id)) {
      throw new Error('the injected fault made this alarm throw')
    }
    this.state.paid = [...paid, id]
    if (dues.length > 0) this.setAlarm(Date.now())
  }

  private get wallet(): EntityStub<BillingJournal> {
    return this.env.journals.get(WALLET_KEY) as EntityStub<BillingJournal>
  }
}
