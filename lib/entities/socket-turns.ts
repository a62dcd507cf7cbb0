import { badOption } from '../base/error.js'
import { OwnerRetryPolicy } from '../base/owner-retry-policy.js'
import type { SlotContext } from '../index.js'
import { FLAG, checkKey, isRetry } from './calls/call.js'
import { CallSequence } from './calls/call-sequence.js'
import type { EntityType } from './entity-type.js'
import { type Connection, SERVICE_RESTART, type SocketEvent } from './host/socket-registry.js'
import { receivers } from './host/turn.js'

const INTERNAL_ERROR = 1011

/** @internal Runs the events of a type's WebSockets as turns. */
export class SocketTurns {
  readonly timeoutMs: number
  private readonly type: EntityType
  private readonly sequence = new CallSequence()

  /** @throws GyreError `BAD_OPTION` unless `entities` is a result of `entities()` */
  constructor(entities: object) {
    const type = receivers.get(entities) as EntityType | undefined
    if (type === undefined) throw badOption('entitySockets: expected the result of entities()')
    this.type = type
    this.timeoutMs = type.definition.timeoutMs
  }

  /** @throws GyreError `BAD_KEY` */
  checkKey(key: unknown): string {
    checkKey(this.type.definition.name, key)
    return key as string
  }

  /**
   * Runs the handler of an event at most once. If the handler is not known to be committed, closes
   * the connection and resolves with false. Never rejects.
   */
  async run(key: string, event: SocketEvent, own: SlotContext): Promise<boolean> {
    const { clock } = this.type.ring.peers
    const endsAt = clock.now() + this.timeoutMs
    const ticket = this.sequence.take(key)
    const { caller, seq, floor, rootFloor } = ticket
    const identity = { caller, seq, step: '', floor, rootFloor, flags: FLAG.message, startedAt: 0 }
    let retries: OwnerRetryPolicy | undefined
    for (;;) {
      const leftMs = endsAt - clock.now()
      const call = { key, method: event.method, args: [], chain: [], leftMs, ...identity }
      const outcome = await this.type.host.serveEvent(call, event, own)
      if (isRetry(outcome) && !outcome.mayHaveRun && leftMs > 0 && own.check()) {
        const delayMs = (retries ??= new OwnerRetryPolicy()).nextDelayMs(false)
        await new Promise<void>((resolve) => void clock.after(delayMs, resolve))
        continue
      }
      ticket.finish()
      if (typeof outcome === 'string') return true
      event.connection.close(isRetry(outcome) ? SERVICE_RESTART : INTERNAL_ERROR, '')
      return false
    }
  }

  /** Removes a closed connection from its entity, even if its last turn could not run. */
  forget(key: string, connection: Connection): void {
    this.type.host.sockets.delete(key, connection)
  }
}
