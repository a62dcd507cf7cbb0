import { EntityLog } from '../../../lib/entities/index.js'
import { Journal } from './journal.js'

/** A journal that also appends its items to a log. The state mirrors the log, for comparison. */
export class LoggingJournal extends Journal {
  log: EntityLog<string> = new EntityLog(this, 'log')

  /** Pads the item to `length`, so that a few entries fill a page. Returns all items so far. */
  logItem(item: string, length: number): string[] | Promise<string[]> {
    this.log.append(item.padEnd(length))
    return this.append(item)
  }

  failToLog(item: string, length: number): never {
    this.log.append(item.padEnd(length))
    this.log.trim({ keep: 1 })
    throw new Error('the injected fault made this method throw')
  }

  trimLog(keep: number): string[] | Promise<string[]> {
    this.log.trim({ keep })
    this.state.value = String(Math.max(Number(this.state.value), this.state.items.length - keep))
    return this.read()
  }

  /** Returns all items. Those that have not been trimmed are taken from the log, in two halves. */
  async readLog(): Promise<string[]> {
    const start = Number(this.state.value)
    const newer = await this.log.read({ limit: Math.ceil(this.log.length / 2) || 1 })
    const older = await this.log.read({ from: 0, before: newer[0]?.position })
    const logged = [...older, ...newer].map(({ position, value }, index) => {
      return position === start + index ? value.trim() : `${value.trim()} at position ${position}`
    })
    return [...this.state.items.slice(0, start), ...logged]
  }

  destroyLog(): string[] | Promise<string[]> {
    this.destroy()
    return this.read()
  }
}
