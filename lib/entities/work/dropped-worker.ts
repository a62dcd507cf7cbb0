import { type DroppedMessages, timesOf } from '../records/dropped-messages.js'
import { type Pending, Worker, type WorkerContext } from './worker.js'

/** How often the report is renewed, because the failure log is bounded and its entries expire. */
const RENEWAL_MS = 60_000

export function pendingDropped(
  context: WorkerContext,
  key: string,
  item: DroppedMessages,
): Pending {
  return { id: 'dropped', item, create: () => new DroppedWorker(context, key, item) }
}

/** Keeps an entity's dropped messages in the status until they are resent or discarded. */
class DroppedWorker extends Worker<DroppedMessages> {
  readonly kind = 'dropped'
  override isFailing = true

  override update(item: DroppedMessages): void {
    super.update(item)
    this.wake()
  }

  protected get title(): string {
    return `a message to ${this.entity}`
  }

  protected async attempt(): Promise<void> {
    const { host, key, kind, item } = this
    const { since, at } = timesOf(item)
    const reason = item.list.at(-1)?.[4].error ?? 'an earlier release has discarded it'
    const message = `${this.title} was dropped: ${reason}`
    host.failures.set({ key, kind, message, count: item.list.length + item.discarded, since, at })
    await this.nap(RENEWAL_MS)
  }
}
