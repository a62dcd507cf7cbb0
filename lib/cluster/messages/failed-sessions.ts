interface Backlog {
  /** The encoded calls that close the sessions. */
  readonly calls: Set<Uint8Array>
  closing: Promise<unknown> | undefined
}

/**
 * Remembers the sessions of failed ordered senders until their receiver has closed them. TCP can
 * deliver the batches of an abandoned connection much later, and an open session would pass those
 * batches to the handler after the messages of a newer sender.
 *
 * No session to a member opens while this list has entries for the member, which also bounds the list.
 */
export class FailedSessions {
  private readonly call: (to: string, body: Uint8Array) => Promise<Uint8Array>
  private readonly backlogs = new Map<string, Backlog>()

  constructor(call: (to: string, body: Uint8Array) => Promise<Uint8Array>) {
    this.call = call
  }

  /** Sends the call that closes a session, and retains the call until it has succeeded. */
  add(to: string, close: Uint8Array): void {
    const backlog = this.backlogs.getOrInsertComputed(to, () => ({
      calls: new Set(),
      closing: undefined,
    }))
    backlog.calls.add(close)
    this.send(to, backlog, close).catch(() => {})
  }

  /** Closes the failed sessions to a member, and then sends the call that opens a new session. */
  async open(to: string, body: Uint8Array): Promise<Uint8Array> {
    const backlog = this.backlogs.get(to)
    while (backlog?.calls.size) await (backlog.closing ??= this.sendAll(to, backlog))
    return this.call(to, body)
  }

  forget(id: string): void {
    this.backlogs.delete(id)
  }

  private sendAll(to: string, backlog: Backlog): Promise<unknown> {
    const calls = [...backlog.calls].map((close) => this.send(to, backlog, close))
    return Promise.all(calls).finally(() => (backlog.closing = undefined))
  }

  private async send(to: string, { calls }: Backlog, close: Uint8Array): Promise<void> {
    await this.call(to, close)
    calls.delete(close)
  }
}
