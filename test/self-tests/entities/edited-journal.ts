import { EntityTask, type TaskContext } from '../../../lib/entities/index.js'
import { BillingJournal } from './billing-journal.js'

/** A delay that is longer than every run. */
export const DISTANT_MS = 86_400_000

/** A journal that can also have work that only a repair or an import removes. */
export class EditedJournal extends BillingJournal {
  private readonly endless: EntityTask<EditedJournal, [], void> = new EntityTask(
    this,
    'endless',
    waitForAbort,
  )

  /** Adds an alarm or a task, and then behaves like `swap`. */
  schedule(target: string, value: string): string | Promise<string> {
    if (target === 'alarm') this.setAlarm(Date.now() + DISTANT_MS)
    else this.endless.start()
    return this.swap(value)
  }
}

function waitForAbort({ signal }: TaskContext<EditedJournal>): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve()))
}
